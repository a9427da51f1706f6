/** What follows from the time for which a board has said that it sleeps. */
import { COMMAND_TIMEOUT_MS_MAX } from "./service/commands.ts";
import type { DeviceSummary, Waiting } from "./service/devices.ts";

/** The clock of a sleeping ESP32 is an RC oscillator, which can be 5 % slow. */
const DRIFT = 1.05;
/** A board tries to join its network for this long. */
const JOIN_MS = 20_000;

/** Returns the longest time until a board is back, if its first attempt to connect succeeds. */
export function backWithinMs(sleepMs: number): number {
  return Math.ceil(DRIFT * sleepMs + JOIN_MS);
}

/** Works like backWithinMs(), but allows one failed attempt, after which the board sleeps at most as long again. */
export function missedAfterMs(sleepMs: number): number {
  return 2 * backWithinMs(sleepMs);
}

type Sleeper = Pick<DeviceSummary, "asleepUntilMs" | "lastSeenMs">;

/** Returns whether the board has said that it sleeps, and is not late yet. */
export function isAsleep<Device extends Sleeper>(
  device: Device,
  nowMs: number,
): device is Device & { readonly asleepUntilMs: number } {
  const { asleepUntilMs, lastSeenMs } = device;
  return asleepUntilMs !== undefined && nowMs < lastSeenMs + backWithinMs(asleepUntilMs - lastSeenMs);
}

/** Returns a command's timeout that lasts until the board is missed. It is undefined unless the board has gone to sleep. */
export function timeoutForSleeper({ asleepUntilMs, lastSeenMs }: Sleeper, nowMs: number): number | undefined {
  if (asleepUntilMs === undefined) return undefined;
  const leftMs = Math.ceil(lastSeenMs + missedAfterMs(asleepUntilMs - lastSeenMs) - nowMs);
  return leftMs > JOIN_MS ? Math.min(leftMs, COMMAND_TIMEOUT_MS_MAX) : undefined;
}

/** Returns a list such as "1 setting, 2 commands, an update". */
export function waitingText({ settings = 0, commands = 0, update }: Waiting): string {
  const counted = (count: number, noun: string): string[] =>
    count === 0 ? [] : [`${count} ${noun}${count === 1 ? "" : "s"}`];
  return [
    ...counted(settings, "setting"),
    ...counted(commands, "command"),
    ...(update ? ["an update"] : []),
  ].join(", ");
}
