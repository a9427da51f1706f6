/**
 * The two areas of flash that hold data, and the memory in which flash/ works. That memory lies behind
 * the retained region and the memory of updates, so a base without these areas does not need it.
 */
import { METRICS_MAX } from "../../assembly/codec/schema.generated";
import { ENROLMENT_BYTES } from "./enrolment";
import { hal_data_bytes } from "./hal";
import { linkIsSerial, linkUnusedMemory } from "./link";
import { IS_COMPACT } from "./sizes";
import { hasRecord, WORK_BYTES, work } from "./update-record";

export const AREA_VALUES: u32 = 0;
export const AREA_BACKLOG: u32 = 1;

/** The longest payload of a record. The longest numbered message, a crash log, has less than 900 bytes. */
export const PAYLOAD_BYTES_MAX: u32 = 1024;
/** A boot's description: 32 bytes, and a name and a unit for each metric. */
const BOOT_BYTES_MAX: usize = 32 + METRICS_MAX * 34;

/** Offsets for flashMemory(). */
export const LOGS: usize = 0;
/** The variables of recording.ts and flash/recording.ts are here, because each global makes every base a little larger. */
export const SENDER: usize = 64;
export const KEEPER: usize = SENDER + 40;
export const WORDS: usize = KEEPER + 24;
export const PREVIOUS_VALUES: usize = WORDS + 64;
export const WRITTEN_BOOT: usize = PREVIOUS_VALUES + METRICS_MAX * 8;
export const SENT_BOOT: usize = WRITTEN_BOOT + BOOT_BYTES_MAX;
/** The record that is being written. */
export const WRITTEN: usize = SENT_BOOT + BOOT_BYTES_MAX;
/** The record of the backlog that is being unpacked. */
export const UNPACKED: usize = WRITTEN + PAYLOAD_BYTES_MAX;
const MESSAGE: usize = UNPACKED + PAYLOAD_BYTES_MAX;

let isBacklogClosed: bool = false;

/** The board works as one without a backlog until it starts its app again. What the backlog holds stays there. */
export function backlogLeaveClosed(): void {
  isBacklogClosed = true;
}
/** Returns true if the board has a backlog that it has left closed, which the caller must then open. */
export function backlogEndClosure(): bool {
  const wasClosed = isBacklogClosed;
  isBacklogClosed = false;
  return wasClosed && hasBacklog();
}

/** These two are constants in a base without the area, whose compiler then drops the code for it. */
export function hasBacklog(): bool {
  return !IS_COMPACT && hal_data_bytes(AREA_BACKLOG) != 0 && !isBacklogClosed;
}
export function hasValues(): bool {
  return !IS_COMPACT && hal_data_bytes(AREA_VALUES) != 0;
}

export function flashMemory(offset: usize): usize {
  return work() + (hasRecord() ? (WORK_BYTES + ENROLMENT_BYTES + 7) & ~7 : 0) + offset;
}

/** Returns the memory for the current message of the record that is being unpacked. */
export function messageMemory(): usize {
  return linkIsSerial() ? flashMemory(MESSAGE) : linkUnusedMemory();
}

export function flashMemoryBytes(): usize {
  return MESSAGE + (linkIsSerial() ? PAYLOAD_BYTES_MAX : 0);
}
