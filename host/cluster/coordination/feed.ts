/**
 * One watch of the store for all who want to hear of keys under a prefix. It goes on across connections, from
 * the last revision that came; where the store has forgotten the changes since, everybody is told `missed`.
 *
 * ```
 *   idle ──first listener──► reading ──revision──► watching ──connection lost──► waiting ──► watching
 *                               ▲                                                   │
 *                               └──────────── the changes since are forgotten ──────┘
 * ```
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import { untilBeatMs } from "../../io/beat.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { KvClient } from "../client/kv-client.ts";
import type { KvEvent } from "../kv/events.ts";
import type { Change } from "./coordination.ts";
import { rangeOf } from "./layout.ts";

export interface FeedOptions {
  readonly kv: Pick<KvClient, "range" | "watch"> & { readonly followsLeader?: boolean };
  readonly clock: Clock;
  readonly backoff: Backoff;
  /** Ends in a slash. */
  readonly prefix: string;
}

interface Listener {
  readonly prefix: string;
  readonly call: (change: Change) => void;
  /** Has been told `missed`: what follows concerns it. */
  hasBegun: boolean;
}

/**
 * A watch stays silent at a node that is cut off, and only a read reveals that. A client that follows the
 * leader needs no such read.
 */
const LOOK_MS = 2_000;

export class Feed {
  readonly #options: FeedOptions;
  readonly #listeners = new Set<Listener>();
  /** First revision that was not told; undefined until it is known. */
  #next: number | undefined;
  #state: "idle" | "running" | "closed" = "idle";
  #lookAlarm: Dispose = () => undefined;
  #wake: () => void = () => undefined;

  constructor(options: FeedOptions) {
    this.#options = options;
  }

  /** `prefix`: the feed's own, or a longer one. Never calls before it returns. */
  listen(prefix: string, call: (change: Change) => void): Dispose {
    const listener: Listener = { prefix, call, hasBegun: false };
    this.#listeners.add(listener);
    if (this.#state === "idle") {
      this.#state = "running";
      void this.#run();
    } else if (this.#next !== undefined) queueMicrotask(() => this.#begin(listener));
    return () => this.#listeners.delete(listener);
  }

  /** The store's own watch ends with its client. */
  close(): void {
    this.#state = "closed";
    this.#listeners.clear();
    this.#lookAlarm();
    this.#wake();
  }

  get #isClosed(): boolean {
    return this.#state === "closed";
  }

  async #run(): Promise<void> {
    const { kv, backoff, prefix } = this.#options;
    const keys = rangeOf(prefix);
    let failures = 0;
    this.#look();
    while (!this.#isClosed) {
      try {
        if (this.#next === undefined) {
          const { revision } = await kv.range({ ...keys, limit: 1 });
          this.#next = revision + 1;
          for (const listener of this.#listeners) this.#begin(listener, true);
        }
        await kv.watch({
          keys,
          fromRevision: this.#next,
          onEvents: (events) => {
            failures = 0;
            for (const event of events) this.#tell(event);
          },
        });
      } catch (error) {
        if (error instanceof TardigradeError && error.code === "KV_COMPACTED") this.#next = undefined;
        failures += 1;
        await this.#pause(backoff(failures));
      }
    }
  }

  #begin(listener: Listener, again = false): void {
    if (!this.#listeners.has(listener) || (listener.hasBegun && !again)) return;
    listener.hasBegun = true;
    call(listener, { type: "missed" });
  }

  #tell(event: KvEvent): void {
    if (this.#isClosed) return;
    const { type, key, revision } = event;
    this.#next = revision + 1;
    const change: Change =
      type === "put" ? { type, key, value: event.value, revision } : { type, key, revision };
    for (const listener of this.#listeners)
      if (listener.hasBegun && key.startsWith(listener.prefix)) call(listener, change);
  }

  #look(): void {
    if (this.#isClosed) return;
    this.#lookAlarm = this.#options.clock.alarm(
      untilBeatMs(this.#options.clock, LOOK_MS),
      () => {
        const { kv, prefix } = this.#options;
        const goOn = (): void => this.#look();
        if (this.#listeners.size === 0 || kv.followsLeader === true) goOn();
        else kv.range({ ...rangeOf(prefix), limit: 1 }).then(goOn, goOn);
      },
      { background: true },
    );
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const dispose = this.#options.clock.alarm(ms, resolve, { background: true });
      this.#wake = () => {
        dispose();
        resolve();
      };
    });
  }
}

/** What a listener throws becomes an unhandled rejection, and ends no watch. */
function call(listener: Listener, change: Change): void {
  try {
    listener.call(change);
  } catch (error) {
    void Promise.reject(error);
  }
}
