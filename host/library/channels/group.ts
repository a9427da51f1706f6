/**
 * One thread's side of channels that share a region: their transactions, and one sleeper for all its waits.
 */
import { THREAD_ID } from "../../io/threads.ts";
import type { Region } from "../stm/region.ts";
import { type Layout, type Match, type Offer, SharedQueues } from "./shared-queues.ts";

export class Group {
  readonly #region: Region<Layout>;
  readonly #queues: SharedQueues;
  readonly #waits = new Map<number, () => void>();
  #isWatching = false;

  constructor(region: Region<Layout>) {
    this.#region = region;
    this.#queues = new SharedQueues(region.engine, region.layout);
  }

  atomically<Result>(body: (queues: SharedQueues) => Result): Result {
    return this.#region.engine.run(body, this.#queues) as Result;
  }

  /** A match, or the number of a wait; `onMatched` then has to leave() it. */
  enter(offers: readonly Offer[], onMatched: () => void): Match | number {
    const wait = this.atomically((queues) => queues.enter(offers, THREAD_ID + 1));
    if (typeof wait !== "number") return wait;
    this.#waits.set(wait, onMatched);
    if (!this.#isWatching) void this.#watch();
    return wait;
  }

  /** Its commit also wakes the sleeper, which ends with the last wait. */
  leave(wait: number): Match | undefined {
    this.#waits.delete(wait);
    return this.atomically((queues) => queues.leave(wait));
  }

  async #watch(): Promise<void> {
    this.#isWatching = true;
    const matched = () =>
      this.atomically((queues) => [...this.#waits.keys()].filter((wait) => queues.isMatched(wait)));
    while (this.#waits.size > 0) {
      await this.#region.until(() => this.#waits.size === 0 || matched().length > 0);
      for (const wait of matched()) this.#waits.get(wait)?.();
    }
    this.#isWatching = false;
  }
}
