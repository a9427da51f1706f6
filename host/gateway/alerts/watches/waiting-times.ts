/**
 * Counts how long the site has listened for a device in vain, across restarts and changes of its node. A
 * gateway that restarts every night would otherwise never miss a sensor that reports once a day. Time in
 * which no gateway listened does not count, because the device may have reported then.
 */
import type { Records } from "../../../model/alerts/records.ts";
import { WriteBehind } from "../write-behind.ts";
import { MINUTE_MS } from "./watch.ts";

/** A wait is stored from this share of the limit on, which is just over the device's usual pause. */
const OVERDUE_SHARE = 0.35;
/** It is stored again whenever it has grown by this share. */
const STEP_SHARE = 0.1;
/** A device with a shorter limit simply gets all of it again. */
const LIMIT_MS_MIN = 15 * MINUTE_MS;

export class WaitingTimes {
  readonly #stored: WriteBehind<"waited">;

  constructor(records: Records) {
    this.#stored = new WriteBehind(records, "waited");
  }

  storedMs(device: string): number {
    return this.#stored.get(device) ?? 0;
  }

  /** `limitMs` is the wait after which the device counts as silent. */
  update(device: string, waitedMs: number, limitMs: number): void {
    if (limitMs < LIMIT_MS_MIN || waitedMs < OVERDUE_SHARE * limitMs) this.forget(device);
    else if (Math.min(waitedMs, limitMs) - this.storedMs(device) >= STEP_SHARE * limitMs)
      this.#stored.set(device, Math.round(waitedMs));
  }

  /** Returns the wait at which update() next stores something. */
  nextStoredMs(device: string, limitMs: number): number {
    const nextMs = Math.max(OVERDUE_SHARE * limitMs, this.storedMs(device) + STEP_SHARE * limitMs);
    return limitMs < LIMIT_MS_MIN || nextMs > limitMs ? Number.POSITIVE_INFINITY : nextMs;
  }

  forget(device: string): void {
    this.#stored.set(device, undefined);
  }

  write(): Promise<void> {
    return this.#stored.write();
  }
}

/** Returns how much counts of the silence that a device had behind it when this gateway began to serve it. */
export function earlierWaitMs(silentMs: number, storedMs: number, limitMs: number): number {
  if (limitMs < LIMIT_MS_MIN) return 0;
  // A machine without a clock chip starts in the past.
  if (silentMs < 0) return storedMs;
  // Even if a report was lost in so short a time, the next one comes before the limit.
  return silentMs <= OVERDUE_SHARE * limitMs ? silentMs : Math.min(silentMs, storedMs);
}
