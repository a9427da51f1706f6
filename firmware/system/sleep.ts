/**
 * Sleep for batteries. Periodic timers rest at once; the link rests when the gateway has stored what the
 * board holds, or has had DRAIN_US for it. Alarms, edges and the limits of outputs go on.
 *
 *   awake --sleepBegin--> draining --outbox empty, or time up--> asleep --sleepEnd--> awake, says hello
 */
import { hal_sleep } from "./hal";
import { outboxCount } from "./outbox";
import { NEVER, timersPause, timersResume } from "./timers";

const DRAIN_US: u64 = 3_000_000;

/** NEVER while the app is awake. */
let drainUntil: u64 = NEVER;
let isQuiet: bool = false;
let hasSlept: bool = false;

export function sleepBegin(now: u64): void {
  drainUntil = now + DRAIN_US;
  timersPause();
}

export function sleepEnd(now: u64): void {
  if (drainUntil == NEVER) return;
  drainUntil = NEVER;
  if (isQuiet) hasSlept = true;
  isQuiet = false;
  hal_sleep(0);
  timersResume(now);
}

/** Lets the link rest when that is due. Returns when to ask again. */
export function sleepPoll(now: u64): u64 {
  if (isQuiet || drainUntil == NEVER) return NEVER;
  if (outboxCount() > 0 && now < drainUntil) return drainUntil;
  isQuiet = true;
  hal_sleep(1);
  return NEVER;
}

export function sleepIsQuiet(): bool {
  return isQuiet;
}

/** True once after the link has rested: the gateway has given the session up by then. */
export function sleepHasEnded(): bool {
  const has = hasSlept;
  hasSlept = false;
  return has;
}
