/** What waits for a board that sleeps, and for how long. */
import { COMMAND_TIMEOUT_MS_MAX } from "./service/commands.ts";
import type { Waiting } from "./service/devices.ts";
import { JOIN_MS, missedAfterMs, type Sleeper } from "./sleep.ts";

/**
 * Returns a command's timeout that lasts until the board is missed.
 * It is undefined unless the board has gone to sleep.
 */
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
