/** An actor from one start to the next restart: its children, timers and watches, which all end with it. */
import { Fifo } from "../../concurrency/fifo.ts";
import { argument, duration } from "../../concurrency/waiting.ts";
import { contextOfNow, within } from "../../core/policy/context.ts";
import { DEATH, isAddress } from "./address.ts";
import type { Runtime } from "./runtime.ts";
import { runFor } from "./starters.ts";
import { Supervisor } from "./supervisor.ts";
import type { Context, Parent, Ref } from "./types.ts";

export interface IncarnationOptions {
  readonly runtime: Runtime;
  readonly self: Ref;
  readonly stopMs: number;
  spawner(children: Supervisor): Parent["spawn"];
  onDue(): void;
  onEscalation(error: unknown): void;
}

export class Incarnation {
  readonly context: Context;
  /** Timers and watches that wait for the actor's turn, each once at most. No full mailbox drops them. */
  readonly due = new Fifo<() => unknown>();
  /** The async handler or start that is under way; it never rejects. */
  busy: Promise<void> | undefined;
  readonly #options: IncarnationOptions;
  readonly #children: Supervisor;
  readonly #abort = new AbortController();
  readonly #disarms = new Set<() => void>();
  readonly #cleanups: (() => unknown)[] = [];
  #isEnding = false;
  #isEnded = false;

  constructor(options: IncarnationOptions) {
    const { clock } = options.runtime;
    const abort = this.#abort;
    this.#options = options;
    this.#children = new Supervisor(options.runtime, options.onEscalation);
    this.context = {
      self: options.self,
      get signal() {
        return abort.signal;
      },
      spawn: options.spawner(this.#children),
      supervise: (supervision) => this.#children.configure(supervision),
      after: (delayMs, call) => this.#once((fire) => clock.alarm(duration("delayMs", delayMs), fire), call),
      every: (periodMs, call) => {
        const tick = (): unknown => {
          cancel = this.context.after(periodMs, tick);
          return call();
        };
        let cancel = this.context.after(duration("periodMs", periodMs), tick);
        return () => cancel();
      },
      watch: (ref, call) => {
        if (!isAddress(ref)) throw argument("watch() needs a reference that spawn() returned.");
        return this.#once(
          (fire) => ref[DEATH].watch(fire),
          () => call(ref[DEATH].failure),
        );
      },
      onStop: (call) => {
        const context = contextOfNow();
        if (this.#isEnded) void this.#cleanUp(call);
        else this.#cleanups.push(() => within(context, call));
      },
    };
  }

  async end(failure: unknown): Promise<void> {
    const { runtime, stopMs } = this.#options;
    this.#isEnding = true;
    for (const disarm of this.#disarms) disarm();
    this.#abort.abort();
    if (this.busy !== undefined) await runtime.within(stopMs, this.busy);
    await this.#children.stop(failure);
    this.#isEnded = true;
    for (const call of this.#cleanups.reverse()) await runtime.within(stopMs, this.#cleanUp(call));
  }

  async #cleanUp(call: () => unknown): Promise<void> {
    try {
      await call();
    } catch (error) {
      this.#options.runtime.report(error, this.context.self.name);
    }
  }

  /** What it returns cancels the call, even if that is due already. */
  #once(arm: (fire: () => void) => () => void, call: () => unknown): () => void {
    if (this.#isEnding) return () => undefined;
    const context = contextOfNow();
    const disarm = arm(() => {
      // The context may be that of a start, but no start waits for this call.
      this.due.push(() => (this.#disarms.delete(disarm) ? within(context, runFor, [], call) : undefined));
      this.#options.onDue();
    });
    this.#disarms.add(disarm);
    return () => {
      this.#disarms.delete(disarm);
      disarm();
    };
  }
}
