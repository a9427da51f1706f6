/** Paces the runs of one runner: its cooldown, its runs in an hour, and the queue of `whileRunning: queue`. */

import type { Moment, SiteTime } from "../../site-time.ts";
import type { Fired } from "../triggers/trigger.ts";
import { bytesOf } from "./notices.ts";
import type { Queued, StateRecord } from "./records.ts";

/** A record's size is limited. */
const QUEUED_MAX = { triggers: 10, bytes: 8000 };
/** A schedule whose interval equals the cooldown must not lose runs to the rounding of two clocks. */
const SLACK_MS = 50;
const HOUR_MS = 3_600_000;

export class Pacing {
  readonly #record: StateRecord;
  readonly #time: SiteTime;
  /** These are the record's times. */
  #start: Moment | undefined;
  #hour: Moment | undefined;
  readonly #seen = new WeakMap<Queued, Moment>();

  constructor(record: StateRecord, time: SiteTime) {
    const { lastStartMs, rate, queued = [] } = record;
    this.#record = record;
    this.#time = time;
    this.#start = lastStartMs === undefined ? undefined : time.recall(lastStartMs);
    this.#hour = rate && time.recall(rate.fromMs);
    for (const one of queued) this.#seen.set(one, time.recall(one.seenMs));
  }

  /** Begins a cooldown at this wall time, or ends it. */
  started(wallMs: number | undefined): void {
    this.#start = wallMs === undefined ? undefined : this.#time.at(wallMs);
  }

  /** Returns whether a trigger of this age falls into the cooldown. */
  isCoolingDown(ageMs: number, seconds = 0): boolean {
    return this.#start !== undefined && Math.abs(this.#start.ageMs() - ageMs) < 1000 * seconds - SLACK_MS;
  }

  /** Counts a run, or returns false if the hour has had enough. */
  count(most: number): boolean {
    const wallMs = this.#time.clock.wallMs();
    const count = this.#hour && this.#hour.ageMs() < HOUR_MS ? (this.#record.rate?.count ?? 0) : 0;
    // The hour begins a little early, so that a run each minute stays within 60.
    if (count === 0) this.#hour = this.#time.at(wallMs - 30_000);
    if (count < most) this.#record.rate = { fromMs: wallMs, count: count + 1 };
    return count < most;
  }

  /** Returns false if the queue is full. */
  addQueued(firing: Fired): boolean {
    const one = { ...firing, seenMs: firing.dueMs };
    const queued = [...(this.#record.queued ?? []), one];
    if (queued.length > QUEUED_MAX.triggers || bytesOf(queued) > QUEUED_MAX.bytes) return false;
    this.#seen.set(one, this.#time.at(one.seenMs));
    this.#record.queued = queued;
    return true;
  }

  /** Marks the triggers that something other than a run's waits has held up for too long. */
  ageQueued(limitMs: number, isWaiting: boolean): void {
    for (const one of this.#record.queued ?? []) {
      const seen = this.#seen.get(one) as Moment;
      if (seen.isUnknown || seen.ageMs() > limitMs) one.isStale = true;
      else if (isWaiting) this.#seen.set(one, this.#time.at());
    }
  }

  /** Puts the times into the record, just before it is stored. */
  writeTimes(): void {
    const record = this.#record;
    record.lastStartMs = this.#start?.wallMs();
    if (record.rate && this.#hour) record.rate = { ...record.rate, fromMs: this.#hour.wallMs() };
    for (const one of record.queued ?? []) one.seenMs = (this.#seen.get(one) as Moment).wallMs();
  }
}
