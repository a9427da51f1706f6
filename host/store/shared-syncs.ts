/**
 * Lets a steady trickle of readings share syncs. Each sync writes at least one block of 4 KB, so a sync for
 * each message would write twenty times as much as the messages hold.
 *
 * Records for which no sender waits get one sync in each `delayMs` on average. A quiet gateway saves syncs
 * up, and so delays nothing. Any other record is synced at once, together with those that are waiting.
 */
import type { Clock, Dispose } from "../io/seams.ts";

const SAVED_SYNCS_MAX = 100;
/** This many records are worth a sync of their own. */
const WAITING_MAX = 1000;

export class SharedSyncs {
  readonly #clock: Clock;
  /** It may be changed at any time. */
  delayMs: number;
  readonly #sync: () => void;
  /** When the next sync is allowed. It is in the past by as many delays as syncs are saved up. */
  #allowedMs = Number.NEGATIVE_INFINITY;
  #waiting = 0;
  #stopAlarm: Dispose | undefined;
  readonly #work = new Set<() => void>();

  constructor(clock: Clock, delayMs: number, sync: () => void) {
    this.#clock = clock;
    this.delayMs = delayMs;
    this.#sync = sync;
  }

  /** Asks for a sync within `delayMs`. */
  soon(): void {
    this.#waiting += 1;
    if (this.#waiting >= WAITING_MAX) this.now();
    else if (!this.#delay()) this.#spend();
  }

  /**
   * Calls `work` once, just before the next shared sync, which then covers its records. Returns false instead if
   * that sync would be made at once.
   */
  before(work: () => void): boolean {
    if (!this.#delay()) return false;
    this.#work.add(work);
    return true;
  }

  /** Some work waits for the next shared sync. */
  get hasWork(): boolean {
    return this.#work.size > 0;
  }

  now(): void {
    if (this.hasWork) this.#waiting = 0;
    else this.cancel();
    this.#sync();
  }

  /** Nothing waits any more. */
  cancel(): void {
    this.#waiting = 0;
    // This runs for each urgent record, and V8 allocates a new table even when it clears an empty set.
    if (this.hasWork) this.#work.clear();
    this.#stopAlarm?.();
    this.#stopAlarm = undefined;
  }

  /** Sets the alarm for the next shared sync, or returns false if that is allowed now. */
  #delay(): boolean {
    if (this.#stopAlarm !== undefined) return true;
    const nowMs = this.#clock.monotonicMs();
    this.#allowedMs = Math.max(this.#allowedMs, nowMs - SAVED_SYNCS_MAX * this.delayMs);
    if (this.#allowedMs <= nowMs) return false;
    this.#stopAlarm = this.#clock.alarm(this.#allowedMs - nowMs, () => this.#spend());
    return true;
  }

  #spend(): void {
    for (const work of this.#work) work();
    this.#allowedMs += this.delayMs;
    this.cancel();
    this.#sync();
  }
}
