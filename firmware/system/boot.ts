/**
 * Boot number and reserved sequence numbers: both in the flash journal, written before they count. After a
 * power cut the outbox is gone, and the reserved bound of the boot before tells the gateway what may be
 * missing.
 */
import { SEQUENCE_RESERVE } from "../../assembly/codec/schema.generated";
import { hal_has_app_data, hal_journal_read, hal_journal_write, hal_reset_reason } from "./hal";
import { canRetain } from "./memory";
import { outboxBoot, outboxClear, outboxNextSequence, outboxOpenBoot, outboxRecover } from "./outbox";
import { retainedOpen, retainedRecover } from "./retained";
import { IS_COMPACT } from "./sizes";

/** This is an index into RESET_REASONS. */
export const REASON_POWER_ON: u32 = 0;

/** The lower half is the boot counter, and the upper half is the journal's id. */
const JOURNAL_BOOT: u32 = 1;
/** The lower half is the bound of the sequence numbers, and the upper half is what bootsAfterPowerCuts() returns. */
const JOURNAL_RESERVED: u32 = 2;
/** A loss that no gateway has confirmed yet: its boot and its bound. A reset must not forget it. */
const JOURNAL_LOST_BOOT: u32 = 3;
const JOURNAL_LOST_TO: u32 = 4;

let boot: u32 = 0;
let reserved: u32 = 0;

/** Takes over what a warm reset left; false without any. The boot is the earlier one until bootCount(). */
export function bootStart(): bool {
  const before = <u32>hal_journal_read(JOURNAL_BOOT);
  const kept = outboxRecover() && outboxBoot() == before;
  if (!kept) outboxClear();
  if (canRetain()) retainedRecover(kept);
  boot = before;
  return kept;
}

/** After the open batch of the boot before has been taken over. */
export function bootCount(kept: bool): void {
  const before = boot;
  const reservedBefore = <u32>hal_journal_read(JOURNAL_RESERVED);
  boot = before + 1;
  reserved = 0;
  // A power cut may have taken what the boot before had numbered.
  if (!kept && before > 0 && reservedBefore > 0) {
    hal_journal_write(JOURNAL_LOST_TO, reservedBefore);
    hal_journal_write(JOURNAL_LOST_BOOT, before);
  }
  hal_journal_write(JOURNAL_BOOT, hal_journal_read(JOURNAL_BOOT) + 1);
  const isPowerOn = notesPowerCuts() && !kept && hal_reset_reason() == REASON_POWER_ON;
  const powerCuts = (bootsAfterPowerCuts() & ~(1 << boot)) | (u32(isPowerOn) << boot);
  hal_journal_write(JOURNAL_RESERVED, (<u64>powerCuts) << 32);
  outboxOpenBoot(boot);
  if (canRetain()) retainedOpen();
}

/**
 * Says which of the last 32 boots began after a power cut, with the bit `boot % 32` for each. Every other unplanned
 * restart leaves a message, but a power cut is only named in the hello, and a boot during an outage sends none.
 */
function bootsAfterPowerCuts(): u32 {
  return notesPowerCuts() ? <u32>(hal_journal_read(JOURNAL_RESERVED) >> 32) : 0;
}
/** Returns those bits for a hello, or 0 if a gateway has recorded the last power cut. */
export function bootUntoldPowerCuts(): u32 {
  return notesPowerCuts() && bootLost() > 0 ? bootsAfterPowerCuts() : 0;
}
/** The small and the compact base have no room for this. */
function notesPowerCuts(): bool {
  return !IS_COMPACT && hal_has_app_data() != 0;
}

export function bootNumber(): u32 {
  return boot;
}

/**
 * Returns the journal's id, or 0 if it cannot be stored. A journal that has none yet takes `random`. An
 * erased board numbers its messages from the start, and its new id tells the gateway that they are no
 * duplicates.
 */
export function bootJournalId(random: u32): u32 {
  if (storedJournalId() == 0) hal_journal_write(JOURNAL_BOOT, ((<u64>random) << 32) | boot);
  return storedJournalId();
}
function storedJournalId(): u32 {
  return <u32>(hal_journal_read(JOURNAL_BOOT) >> 32);
}

/** Called before a sequence number is used: the journal holds a bound of all numbers in use. */
export function bootReserve(): void {
  if (outboxNextSequence() <= reserved) return;
  reserved = outboxNextSequence() + SEQUENCE_RESERVE - 1;
  hal_journal_write(JOURNAL_RESERVED, ((<u64>bootsAfterPowerCuts()) << 32) | reserved);
}

/**
 * A boot whose unacknowledged messages a power cut took, 0 for none, and the highest number it may have used.
 */
export function bootLost(): u32 {
  return <u32>hal_journal_read(JOURNAL_LOST_BOOT);
}
export function bootLostTo(): u32 {
  return <u32>hal_journal_read(JOURNAL_LOST_TO);
}
/** The gateway has recorded it. */
export function bootLossStated(): void {
  if (bootLost() != 0) hal_journal_write(JOURNAL_LOST_BOOT, 0);
}
