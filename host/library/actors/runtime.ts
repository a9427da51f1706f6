/** What the actors of a system share: the clock, and whose turn it is. */

import { Fifo } from "../../concurrency/fifo.ts";
import { checkWait, gaveUp, type WaitOptions } from "../../concurrency/waiting.ts";
import { noContext, within } from "../../core/policy/context.ts";
import type { Clock } from "../../io/seams.ts";
import { afterEvents } from "../../io/threads.ts";
import { ASK_MS } from "./address.ts";

/** Messages in a row before timers and I/O get a turn. */
const STREAK_MAX = 1024;

export interface Runnable {
  /** Handles some messages; how many. */
  runTurn(): number;
}

export interface Reply {
  /** Answered or given up. */
  isOver: boolean;
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

export type ActorClock = Pick<Clock, "monotonicMs" | "alarm">;

export class Runtime {
  readonly clock: ActorClock;
  readonly #onFailure: (error: unknown, actor: string) => void;
  readonly #ready = new Fifo<Runnable>();
  #isRunning = false;
  #streak = 0;

  constructor(clock: ActorClock, onFailure: (error: unknown, actor: string) => void = logFailure) {
    this.clock = clock;
    this.#onFailure = onFailure;
  }

  /** Apart from the caller, which a listener that throws would leave half done. */
  report(error: unknown, actor: string): void {
    queueMicrotask(() => this.#onFailure(error, actor));
  }

  schedule(actor: Runnable): void {
    this.#ready.push(actor);
    if (this.#isRunning) return;
    this.#isRunning = true;
    void Promise.resolve().then(this.#run);
  }

  /** Waits for work that never rejects, but no longer than `limitMs`. */
  async within(limitMs: number, work: Promise<unknown>): Promise<void> {
    const late = Promise.withResolvers<void>();
    const disarm = this.clock.alarm(limitMs, late.resolve);
    await Promise.race([work, late.promise]);
    disarm();
  }

  /** A promise for `begin` to settle in time. What `begin` returns is called if it is given up. */
  request(
    what: string,
    options: WaitOptions | undefined,
    begin: (reply: Reply) => (() => void) | undefined,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      checkWait(options);
      const { timeoutMs = ASK_MS, signal } = options ?? {};
      let disarm: (() => void) | undefined;
      const ending = (settle: (value: unknown) => void) => (value: unknown) => {
        reply.isOver = true;
        disarm?.();
        signal?.removeEventListener("abort", giveUp);
        settle(value);
      };
      const giveUp = (): void => {
        withdraw?.();
        reply.reject(signal?.aborted ? signal.reason : gaveUp(what, { timeoutMs }));
      };
      const reply: Reply = { isOver: false, resolve: ending(resolve), reject: ending(reject) };
      const withdraw = begin(reply);
      if (reply.isOver) return;
      if (timeoutMs !== Number.POSITIVE_INFINITY) disarm = this.clock.alarm(timeoutMs, giveUp);
      signal?.addEventListener("abort", giveUp);
    });
  }

  readonly #run = (): void => {
    while (this.#ready.count > 0) {
      if (this.#streak >= STREAK_MAX) {
        this.#streak = 0;
        return afterEvents(this.#run);
      }
      // This loop has the context of whoever has scheduled it, but it serves all senders.
      this.#streak += within(noContext(), runTurn, this.#ready.shift() as Runnable);
    }
    this.#isRunning = false;
  };
}

function runTurn(actor: Runnable): number {
  return actor.runTurn();
}

function logFailure(error: unknown, actor: string): void {
  console.error("The actor %j failed:", actor, error);
}
