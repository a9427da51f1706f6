/**
 * What a board has last said about its sleep. The time counts from the board's last stored message, so a correction of
 * the gateway's clock moves it too. It still holds after a hello, because a wake-up may end before the board has said
 * it again.
 */
import type { Hello, Sleep } from "../../../../protocols/messages.generated.ts";
import { CAPABILITIES } from "../../../../protocols/table.ts";
import { backWithinMs, missedAfterMs } from "../../../model/sleep.ts";

/** A board that is still there so long after its hello or its request has stopped sleeping. */
const AWAKE_MS_MAX = 300_000;
const SLEEP_SINCE_MINOR = 21;

export interface StatedSleep {
  readonly forMs: number;
  /** When the board last said that, or sent a hello. */
  readonly atMs: number;
  /** It has sent a hello since. */
  readonly hasWoken?: true;
}

/** The part of a device's row that these functions use. */
interface Row {
  sleep?: StatedSleep;
  readonly lastSeenMs: number;
}

/** `hasWoken` says that a later hello has overtaken the request on its way from another node. */
export function noteSleep(row: Row, { ms }: Sleep, wallMs: number, hasWoken: boolean): void {
  if (ms === undefined) delete row.sleep;
  else row.sleep = { forMs: ms, atMs: Math.round(wallMs), ...(hasWoken && { hasWoken }) };
}

export function noteWakeUp(row: Row, { minor, capabilities }: Hello, wallMs: number): void {
  if (row.sleep === undefined) return;
  if (minor < SLEEP_SINCE_MINOR || (capabilities & (1 << CAPABILITIES.sleep)) === 0) delete row.sleep;
  else row.sleep = { forMs: row.sleep.forMs, atMs: Math.round(wallMs), hasWoken: true };
}

/** Takes a message that an awake board sends regularly. */
export function noteAwake(row: Row, wallMs: number): void {
  if (row.sleep !== undefined && wallMs - row.sleep.atMs > AWAKE_MS_MAX) delete row.sleep;
}

/** Returns when the board has said that it will be back, unless it has been back since. */
export function asleepUntilMs({ sleep, lastSeenMs }: Row): number | undefined {
  return sleep === undefined || sleep.hasWoken ? undefined : Math.round(lastSeenMs + sleep.forMs);
}

/** Returns whether the board has gone to sleep, and cannot be expected back yet. */
export function isSleeping({ sleep, lastSeenMs }: Row, nowMs: number): boolean {
  return sleep !== undefined && !sleep.hasWoken && nowMs < lastSeenMs + backWithinMs(sleep.forMs);
}

/** Returns for how long the board may be away before it is missed. That is 0 if it has stated no time. */
export function allowedAbsenceMs({ sleep }: Pick<Row, "sleep">): number {
  return sleep === undefined ? 0 : missedAfterMs(sleep.forMs);
}
