/**
 * Sleep for batteries. Periodic timers rest at once, and the link rests when the gateway is done with the board (leaving.ts).
 * Alarms, edges and the limits of outputs go on.
 *
 *   awake --sleepBegin--> leaving --the gateway's answer, or time up--> asleep --sleepEnd--> awake, says hello
 *
 * In a duty cycle (duty-cycle.ts), the link also rests while the app is awake.
 */

import { hal_has_app_data, hal_may_sleep, hal_now_us, hal_sleep } from "./hal";
import { IS_COMPACT } from "./sizes";
import { NEVER, timersPause, timersResume } from "./timers";

/** How long the board waits for the gateway's next message. */
export const DRAIN_US: u64 = 3_000_000;
/** A gateway that never stops talking, or a command that never ends, keeps the board awake for this long at most. */
const LEAVING_US_MAX: u64 = 120_000_000;

/** The last sign that the link is needed. It is NEVER while the app is awake. */
export let neededAt: u64 = NEVER;
export let latestAt: u64 = NEVER;
/** Counts the sleeps that have begun. */
export let sleeps: u32 = 0;
let wakeAt: u64 = NEVER;
let isQuiet: bool = false;
let isDeep: bool = false;
let hasSlept: bool = false;
/** The port needs the link in this poll. */
export let isHeldByPort: bool = false;
/** The start of the app that has begun a duty cycle, or 0. */
let cycleStart: u32 = 0;

/** The small and the compact base have no room for the agreement with the gateway, or for a duty cycle. */
export function plansSleep(): bool {
  return !IS_COMPACT && hal_has_app_data() != 0 && hal_may_sleep() != 0;
}

export function sleepBegin(now: u64): void {
  neededAt = now;
  isDeep = false;
  timersPause();
  if (!plansSleep()) return;
  latestAt = now + LEAVING_US_MAX;
  wakeAt = NEVER;
  sleeps += 1;
}

/** Notes that the sleep which has just begun ends after `ms` at the latest. */
export function sleepLasts(ms: u32): void {
  if (plansSleep()) wakeAt = hal_now_us() + <u64>ms * 1000;
}
/** Returns NEVER if only a pin or the app ends the sleep. */
export function sleepEndsAt(): u64 {
  return wakeAt;
}

/** An update is coming in: the link stays up for its next piece. */
export function sleepPutOff(): void {
  stayUntil(hal_now_us() + DRAIN_US);
}
/** A port calls this while its radio joins the network or tries other settings, which takes longer than DRAIN_US. */
export function link_connecting(): void {
  stayUntil(hal_now_us());
  if (plansSleep()) isHeldByPort = true;
}
export function sleepForgetPortHold(): void {
  isHeldByPort = false;
}
function stayUntil(at: u64): void {
  sleepNeedsLink(at);
  if (plansSleep()) latestAt = at + LEAVING_US_MAX;
}
export function sleepNeedsLink(at: u64): void {
  neededAt = max(neededAt, at);
}

export function sleepEnd(now: u64): void {
  if (hal_may_sleep() == 0) return;
  if (!hasCycle()) sleepWakeLink();
  if (neededAt == NEVER) return;
  neededAt = NEVER;
  isDeep = false;
  timersResume(now);
}

export function sleepWakeLink(): void {
  if (!isQuiet) return;
  isQuiet = false;
  hasSlept = true;
  hal_sleep(0);
}
export function sleepRestLink(): void {
  isQuiet = true;
  hal_sleep(1);
}

export function hasCycle(): bool {
  return plansSleep() && cycleStart != 0;
}
export function cycleBeginsIn(start: u32): void {
  cycleStart = start;
}
/** Ends a duty cycle, unless this start of the app has begun it. It outlasts an exception, so that the radio stays off. */
export function cycleEnd(unlessOfStart: u32 = 0): void {
  if (!hasCycle() || cycleStart == unlessOfStart) return;
  cycleStart = 0;
  sleepWakeLink();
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
