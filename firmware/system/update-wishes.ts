/** What the app says about updates. Its wishes end with it, so one that is stopped holds nothing off. */
import { hal_healthy_from_ms, hal_now_us } from "./hal";
import { activeImage, bootRecord, takesUpdates } from "./update-record";

export const HOLD_RESTART: u32 = 1;
export const HOLD_ALL: u32 = 2;
export const UNHEALTHY: u32 = u32.MAX_VALUE;

let hold: u32 = 0;
let healthyFromMs: u32 = 0;
let checksValues: bool = false;
let refusesValues: bool = false;

export function update_hold(level: u32): void {
  if (takesUpdates()) hold = level;
}
export function update_health(isHealthy: u32): void {
  if (!takesUpdates()) return;
  healthyFromMs = isHealthy == 0 ? UNHEALTHY : min(healthyFromMs, <u32>(hal_now_us() / 1000));
}

/** Only an app that checks its saved values asks this. The sequence number is negative during the trial. */
export function releaseForChecks(): f64 {
  checksValues = true;
  const sequence = <f64>activeImage().sequence;
  return bootRecord().trial != 0 ? -sequence : sequence;
}
export function refuseSavedValues(): i32 {
  refusesValues = bootRecord().trial != 0;
  return 0;
}

export function appChecksValues(): bool {
  return takesUpdates() && checksValues;
}
/** Whether the app is on trial, and has found a saved value that does not fit it. */
export function appRefusesValues(): bool {
  return takesUpdates() && refusesValues;
}
export function appHold(): u32 {
  return hold;
}
/** Uptime since which it is healthy without a break, and so is the C program around it. Otherwise UNHEALTHY. */
export function appHealthyFromMs(): u32 {
  return max(healthyFromMs, hal_healthy_from_ms());
}
