/**
 * Keeps the recording of a crash (firmware/recorder) in flash, until a gateway has it.
 *
 * A board's flash is fully divided, so the recording borrows free sectors of the backlog. It takes those that the backlog
 * needs last. If an outage lasts that long, the backlog erases the first of them, and the recording is gone: readings come first.
 * A drop record names each crash whose recording is not kept.
 *
 *   first sector   +0 mark u32   +4 length u32   +8 CRC-32   +12 count u8, sent unless all ones u8   +16 the recording
 *   the others     +0 all ones                                                                       +16 the rest of it
 *
 * On flash that is written once (units.ts), the four words and the mark "sent" lie 32 bytes apart. The recording begins at
 * +160, and each piece of it is padded to 416 bytes.
 */
import { crc32Update } from "../../../assembly/codec/crc32";
import { DropKey } from "../../../assembly/codec/keys.generated";
import { BOOT, BUILD, UPTIME } from "../../recorder/layout";
import { buildSpare } from "../build";
import { AREA_BACKLOG, flashMemory, KEEPER } from "../flash-area";
import { hal_app_read, hal_data_program, hal_data_read, hal_feed_watchdog, hal_now_us } from "../hal";
import { SECTOR_BYTES } from "./log";
import { backlogLog, dropAdd } from "./spill";
import { isWrittenOnce, programUnits } from "./units";

/** A piece with its head fits into buildSpare(), and a sector holds a whole number of them. */
export const PIECE_BYTES: u32 = 408;
const MARK: u32 = 0x31434552;
const PADDING_BYTES: u32 = 8;
const LENGTH: u32 = 4;
const CRC: u32 = 8;
const COUNT: u32 = 12;
const SENT: u32 = 16;
const UNSENT: u32 = 0xff00;
const NOWHERE: u32 = u32.MAX_VALUE;
/** A build may write so many recordings at once. Each further one needs an hour without any, so that a crash loop wears nothing. */
const FREE_RECORDINGS: u32 = 3;
const REST_US: u64 = 3_600_000_000;

@unmanaged
export class Keeper {
  writtenUs: u64 = 0;
  /** The first sector of the latest recording. */
  first: u32 = NOWHERE;
  /** The crash whose recording waits for a gateway. The boot is 0 if there is none. */
  crashBoot: u32 = 0;
  crashUs: u64 = 0;
}

/** Looks for a recording at boot. */
export function keptOpen(): void {
  keeper().writtenUs = 0;
  keeper().first = NOWHERE;
  for (let sector: u32 = 0; sector < backlogLog().bytes; sector += SECTOR_BYTES)
    if (word(sector) == MARK) keeper().first = sector;
  keeper().crashBoot = 0;
  keptCheck();
}

/** Notes which recording waits, and reports it once it has been erased. Call this after the backlog has grown. */
export function keptCheck(): void {
  if (keptLength() != 0) {
    keeper().crashBoot = word(first() + headBytes() + <u32>BOOT);
    keptRead(<u32>UPTIME, flashMemory(KEEPER) + offsetof<Keeper>("crashUs"), sizeof<u64>());
  } else if (keeper().crashBoot != 0) {
    reportDropped(keeper().crashBoot, keeper().crashUs);
    keeper().crashBoot = 0;
  }
}

function reportDropped(boot: u32, uptimeUs: u64): void {
  dropAdd(0, DropKey.crashBoot, boot, uptimeUs);
}

/** Returns the length of the recording that no gateway has yet, or 0. */
export function keptLength(): u32 {
  return isKept() && isUnsent() ? word(field(LENGTH)) : 0;
}
export function keptCrc(): u32 {
  return word(field(CRC));
}
export function keptRead(offset: u32, to: usize, length: u32): void {
  hal_data_read(AREA_BACKLOG, placeOf(offset), to, length);
}
export function keptSent(): void {
  if (isKept()) {
    if (isWrittenOnce()) backlogLog().mark(field(SENT));
    else program(field(COUNT), ~UNSENT);
  }
  keeper().crashBoot = 0;
}

/**
 * Copies a recording from the app's memory, unless an earlier one of this build is waiting or was too recent. The slowest
 * flash takes 16 s for the largest recording, so this feeds the watchdog. All of the app's outputs must be off.
 */
export function keep(app: usize, length: u32, build: u32, boot: u32, uptimeUs: u64): void {
  const isSameBuild = isKept() && word(first() + headBytes() + <u32>BUILD) == build;
  const count = isSameBuild ? word(field(COUNT)) & 0xff : 0;
  const mustWait =
    isSameBuild &&
    (keptLength() != 0 || (count >= FREE_RECORDINGS && uptimeUs - keeper().writtenUs < REST_US));
  const log = backlogLog();
  let sectors: u32 = 0;
  for (let bytes: u32 = 0; bytes < length; bytes += dataBytes()) sectors += 1;
  if (mustWait || log.freeSectors <= sectors) return reportDropped(boot, uptimeUs);
  if (isKept()) {
    if (isWrittenOnce()) log.erase(first());
    else program(first(), 0);
  }
  keptCheck();
  // An empty log still needs its last head, which has its generation.
  keeper().first = wrapped((log.used == 0 ? log.head : log.tail) + log.bytes - sectors * SECTOR_BYTES);
  for (let index: u32 = 0; index < sectors; index += 1) {
    hal_feed_watchdog();
    log.erase(wrapped(first() + index * SECTOR_BYTES));
  }
  program(field(LENGTH), length);
  program(field(CRC), crcOfApp(app, length, true));
  program(field(COUNT), 0xffff_ff00 | min(count + 1, FREE_RECORDINGS));
  program(first(), MARK);
  keeper().writtenUs = hal_now_us();
  keptCheck();
}

/** Returns the CRC-32 of bytes of the app. With `writes`, they also go to flash. */
export function crcOfApp(app: usize, length: u32, writes: bool): u32 {
  let crc: u32 = 0;
  for (let offset: u32 = 0; offset < length; offset += PIECE_BYTES) {
    const bytes = min(PIECE_BYTES, length - offset);
    hal_app_read(app + offset, buildSpare(), bytes);
    crc = crc32Update(crc, buildSpare(), bytes);
    if (!writes) continue;
    if (isWrittenOnce()) programUnits(AREA_BACKLOG, placeOf(offset), 0, 0, buildSpare(), bytes);
    else hal_data_program(AREA_BACKLOG, placeOf(offset), buildSpare(), bytes);
    hal_feed_watchdog();
  }
  return crc;
}

function keeper(): Keeper {
  return changetype<Keeper>(flashMemory(KEEPER));
}
function first(): u32 {
  return keeper().first;
}
function isKept(): bool {
  return first() != NOWHERE && word(first()) == MARK;
}
function isUnsent(): bool {
  return isWrittenOnce() ? backlogLog().isBlank(field(SENT)) : (word(field(COUNT)) & UNSENT) == UNSENT;
}

function field(offset: u32): u32 {
  return first() + (isWrittenOnce() ? 8 * offset : offset);
}
function headBytes(): u32 {
  return isWrittenOnce() ? 160 : 16;
}
/** Returns how much of the recording a sector holds. */
function dataBytes(): u32 {
  return (isWrittenOnce() ? 9 : 10) * PIECE_BYTES;
}
function placeOf(offset: u32): u32 {
  let sector = first();
  for (; offset >= dataBytes(); offset -= dataBytes()) sector = wrapped(sector + SECTOR_BYTES);
  return sector + headBytes() + offset + (isWrittenOnce() ? (offset / PIECE_BYTES) * PADDING_BYTES : 0);
}
function wrapped(offset: u32): u32 {
  return offset >= backlogLog().bytes ? offset - backlogLog().bytes : offset;
}

function word(at: u32): u32 {
  return backlogLog().word(at);
}
function program(at: u32, value: u32): void {
  backlogLog().program(at, value);
}
