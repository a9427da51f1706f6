/**
 * Sleep for batteries. Periodic timers rest at once; the link rests when the gateway has stored what the
 * board holds, or has had DRAIN_US for it. Alarms, edges and the limits of outputs go on.
 *
 *   awake --sleepBegin--> draining --outbox empty, or time up--> asleep --sleepEnd--> awake, says hello
 */

import { backlogHasMessages } from "./backlog-status";
import { hasBacklog } from "./flash-area";
import { hal_may_sleep, hal_now_us, hal_sleep } from "./hal";
import { outboxCount } from "./outbox";
import { NEVER, timersPause, timersResume } from "./timers";

const DRAIN_US: u64 = 3_000_000;
/** At least so long: for the answer to a command, and a shadow that waited for this hello. */
const LINGER_US: u64 = 250_000;

/** NEVER while the app is awake. */
let beganAt: u64 = NEVER;
let isQuiet: bool = false;
let isDeep: bool = false;
let hasSlept: bool = false;

export function sleepBegin(now: u64): void {
  beganAt = now;
  isDeep = false;
  timersPause();
}

/** An update is coming in: the link stays up for its next piece. */
export function sleepPutOff(): void {
  if (beganAt != NEVER) beganAt = hal_now_us() + DRAIN_US;
}

/** A port calls this while its radio joins the network, which takes longer than DRAIN_US. */
export function link_connecting(): void {
  beganAt = max(beganAt, hal_now_us());
}

export function sleepEnd(now: u64): void {
  if (hal_may_sleep() == 0 || beganAt == NEVER) return;
  beganAt = NEVER;
  if (isQuiet) hasSlept = true;
  isQuiet = false;
  hal_sleep(0);
  timersResume(now);
}

/** Lets the link rest when that is due. Returns when to ask again. */
export function sleepPoll(now: u64): u64 {
  if (hal_may_sleep() == 0 || isQuiet || beganAt == NEVER) return NEVER;
  const hasMessages = outboxCount() > 0 || (hasBacklog() && backlogHasMessages());
  const until = beganAt + (hasMessages ? DRAIN_US : LINGER_US);
  if (now < until) return until;
  isQuiet = true;
  hal_sleep(1);
  return NEVER;
}

export function sleepDeepen(): void {
  isDeep = true;
}
/** Returns true if the link rests, and the app wants the board to power down. */
export function sleepIsDeep(): bool {
  return isQuiet && isDeep;
}

export function sleepIsQuiet(): bool {
  return isQuiet;
}

/** True once after the link has rested: the gateway has given the session up by then. */
export function sleepHasEnded(): bool {
  if (hal_may_sleep() == 0) return false;
  const has = hasSlept;
  hasSlept = false;
  return has;
}
