/** What follows from the time for which a board has said that it sleeps. */
import type { DeviceSummary } from "./service/devices.ts";

/** The clock of a sleeping ESP32 is an RC oscillator, which can be 5 % slow. */
const DRIFT = 1.05;
/** A board tries to join its network for this long. */
export const JOIN_MS = 20_000;

/** Returns the longest time until a board is back, if its first attempt to connect succeeds. */
export function backWithinMs(sleepMs: number): number {
  return Math.ceil(DRIFT * sleepMs + JOIN_MS);
}

/** Works like backWithinMs(), but allows one failed attempt, after which the board sleeps at most as long again. */
export function missedAfterMs(sleepMs: number): number {
  return 2 * backWithinMs(sleepMs);
}

export type Sleeper = Pick<DeviceSummary, "asleepUntilMs" | "lastSeenMs">;

/** Returns whether the board has said that it sleeps, and is not late yet. */
export function isAsleep<Device extends Sleeper>(
  device: Device,
  nowMs: number,
): device is Device & { readonly asleepUntilMs: number } {
  const { asleepUntilMs, lastSeenMs } = device;
  return asleepUntilMs !== undefined && nowMs < lastSeenMs + backWithinMs(asleepUntilMs - lastSeenMs);
}
