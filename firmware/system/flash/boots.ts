/**
 * Gives the messages in the backlog their times and the names of their metrics.
 *
 * A message holds only the board's uptime and the numbers of its metrics. The backlog therefore also stores a
 * description of each boot, with the time at which the boot began and the metrics' names. The description is
 * written before the boot's first message. It is repeated at the start of each sector, so that a sector can
 * still be read after the older ones were erased.
 *
 * A board has no clock that runs during a power cut. If neither a gateway nor the app sets the time during a
 * boot, the start of that boot is estimated later. The next boot that knows the time subtracts the recorded
 * running times from the time that has passed. The rest is the time without power, and the estimate divides
 * it equally among the restarts in between.
 */

import { flashMemory, WRITTEN } from "../flash-area";
import { divide } from "./divide";
import { FlashLog, NO_RECORD } from "./log";

export const RECORD_BOOT: u32 = 1;
export const RECORD_MESSAGES: u32 = 2;

/** An `earliestMs` below this, which is in 2001, does not count from 1970 but from an unknown time. */
const DATED_MS_MIN: i64 = 1_000_000_000_000;
export const UNBOUNDED: i64 = -1;

/** The names of the metrics follow it. Times are milliseconds since 1970. */
@unmanaged
export class BootDescription {
  /** When the boot began, or 0 if that is unknown. */
  originMs: i64 = 0;
  /** When it would have begun if the restarts since the last known time had taken no time. */
  earliestMs: i64 = 0;
  boot: u32 = 0;
  /** The count of those restarts. */
  restarts: u32 = 0;
  nameBytes: u32 = 0;
  /** 1 if a reset has made the board forget the boot's time, but a gateway knows it. */
  isKnownToGateway: u32 = 0;

  get names(): usize {
    return changetype<usize>(this) + offsetof<BootDescription>();
  }
  get bytes(): u32 {
    return <u32>offsetof<BootDescription>() + this.nameBytes;
  }

  /** Turns this into the description of a later boot. This one has run for at least `lengthMs`. */
  advance(boot: u32, lengthMs: i64): void {
    const isKnown = this.originMs != 0;
    this.earliestMs = (isKnown ? this.originMs : this.earliestMs) + lengthMs;
    this.restarts = isKnown ? 1 : this.restarts + 1;
    this.boot = boot;
    this.originMs = 0;
    this.nameBytes = 0;
    this.isKnownToGateway = 0;
  }
}

/** The first boot with a known time at or after the boots that are being sent. */
let knownBoot: u32 = 0;
let knownRestarts: u32 = 0;
let unaccountedMs: i64 = 0;

/**
 * Fills in the origin of a boot that did not know it, whose description is at `record`. `newest` describes
 * the running boot. For the first of several estimated boots, it returns how many milliseconds they can be
 * wrong by, or UNBOUNDED. Otherwise it returns 0.
 */
export function resolveOrigin(
  log: FlashLog,
  record: u32,
  boot: BootDescription,
  newest: BootDescription,
): i64 {
  if (boot.originMs != 0 || boot.isKnownToGateway != 0) return 0;
  const isFirst = boot.boot > knownBoot;
  if (isFirst) {
    const known = nextKnown(log, record, newest);
    if (known.originMs == 0) return UNBOUNDED;
    knownBoot = known.boot;
    knownRestarts = max<u32>(known.restarts, 1);
    unaccountedMs = known.originMs - known.earliestMs;
  }
  const isDated = boot.earliestMs >= DATED_MS_MIN;
  boot.originMs =
    boot.earliestMs + (isDated ? divide(unaccountedMs * boot.restarts, knownRestarts) : unaccountedMs);
  if (!isFirst || boot.boot == knownBoot) return 0;
  return isDated ? abs(unaccountedMs) : UNBOUNDED;
}

function nextKnown(log: FlashLog, from: u32, newest: BootDescription): BootDescription {
  const found = changetype<BootDescription>(flashMemory(WRITTEN));
  for (let record = from; record != NO_RECORD; record = log.next(record)) {
    if (log.kindOf(record) != RECORD_BOOT) continue;
    log.read(record, changetype<usize>(found), <u32>offsetof<BootDescription>());
    if (found.originMs != 0 && log.isIntact(record)) return found;
  }
  return newest;
}
