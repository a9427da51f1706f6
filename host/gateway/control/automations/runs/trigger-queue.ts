/** Keeps the triggers that wait for a run's end in the runner's record, for `whileRunning: queue`. */

import type { Fired } from "../triggers/trigger.ts";
import type { StateRecord } from "./records.ts";

/** A record's size is limited. */
const QUEUED_MAX = { triggers: 10, bytes: 8000 };

/** Returns false if the queue is full. */
export function addQueued(record: StateRecord, firing: Fired): boolean {
  const queued = [...(record.queued ?? []), { ...firing, seenMs: firing.dueMs }];
  const bytes = new TextEncoder().encode(JSON.stringify(queued)).length;
  if (queued.length > QUEUED_MAX.triggers || bytes > QUEUED_MAX.bytes) return false;
  record.queued = queued;
  return true;
}

/**
 * Marks the triggers that something other than a run's waits has held up for too long. A step of the clock
 * counts too, because it can hide an outage.
 */
export function ageQueued(
  { queued = [] }: StateRecord,
  nowMs: number,
  limitMs: number,
  isWaiting: boolean,
): void {
  for (const one of queued)
    if (Math.abs(nowMs - one.seenMs) > limitMs) one.isStale = true;
    else if (isWaiting) one.seenMs = nowMs;
}
