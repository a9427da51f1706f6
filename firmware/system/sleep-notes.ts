/** What a sleeping board remembers through resets and power-downs. It lies in spare bytes of the open batch's head. */
import { BATCH } from "./outbox";

@unmanaged
export class SleepNotes {
  /** The attempts to connect that have failed in a row. */
  missedConnections: u8 = 0;
  /** The wake-ups in a row in which the app has failed. */
  failures: u8 = 0;
  flags: u8 = 0;

  has(flag: u8): bool {
    return (this.flags & flag) != 0;
  }
  set(flag: u8, isSet: bool): void {
    this.flags = isSet ? this.flags | flag : this.flags & ~flag;
  }
}

/** The app has made a `Sleep`. A board that crashes too often does not start its app, and so cannot ask it. */
export const IS_SLEEPER: u8 = 1;
/** The last wake-up had an alarm, and no connection has succeeded since. */
export const HAS_UNSENT_ALARM: u8 = 2;
/** The last gateway knew the messages `sleep` and `shortHello`. */
export const GATEWAY_KNOWS_SLEEP: u8 = 4;
/** A trial can end after the board has said when it will return, and the board must keep its word. */
export const WAS_ON_TRIAL: u8 = 8;

export function sleepNotes(): SleepNotes {
  return changetype<SleepNotes>(BATCH + 28);
}

/** The address of the milliseconds from the last sleep's beginning to the next connection, as a u32. */
export const CONNECT_IN_MS: usize = BATCH + 12;

/** The address of a checksum of the states at the last power-down. The next reading overwrites it. */
export const STATES_AT_POWER_DOWN: usize = BATCH + 24;

/** Adds one, and stops at the highest value that callers may shift by. */
export function counted(count: u8): u8 {
  return min<u8>(count, 15) + 1;
}
