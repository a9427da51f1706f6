/**
 * The app's memory that survives a power-down. The app declares *pieces* in setup(), which lie one behind the other in its
 * memory (sdk/retained.ts). The system copies them into a record when the board powers down, so no code of the app runs then.
 * The record stays until the next power-down, so an app that has crashed starts from its last good one.
 *
 * The record takes the end of the outbox's ring, because a port keeps only the retained region. Firmware that does not know
 * the record sees an ordinary ring, and writes over it.
 *
 *   piece   +0 tag   +4 the app's own   +8 length   +12 bytes, padded to 4
 *   record  the pieces, and then its head, which ends with the ring
 *   head    +0 bytes of the pieces   +4 boot   +8 CRC-32 of the app's name   +12 phase
 *           +16 the app's time at uptime 0, u64   +24 uptime at the last write, u64   +32 CRC-32 of all before
 */
import { crc32 } from "../../assembly/codec/crc32";
import { NAME_BYTES_MAX, STORED_MAX } from "../../assembly/codec/schema.generated";
import { ARGUMENT, POOL_FULL, SETUP_ONLY } from "../../assembly/errors/codes.generated";
import { buildSpare } from "./build";
import { hal_app_read, hal_app_write, hal_identity, hal_now_us, hal_power_ms } from "./hal";
import { canRetain, RETAINED_BASE, retainedBytes } from "./memory";
import { outboxBoot, outboxCanSpare, outboxHasSpared, outboxSpare } from "./outbox";

const PIECE_HEAD: u32 = 12;
/** A piece with this bit in its tag has times, which are wrong after a power-down of unknown length. */
const IS_TIMED: u32 = 1;
const IDENTITY_APP: u32 = 1;

const HEAD_BYTES: u32 = 40;
const BOOT: usize = 4;
const APP: usize = 8;
const PHASE: usize = 12;
const ORIGIN: usize = 16;
const UPTIME: usize = 24;
const CHECK: usize = 32;

const AWAKE: u32 = 0;
const POWERED_DOWN: u32 = 1;
const AFTER_UNKNOWN_TIME: u32 = 2;

/** The offsets of this file's variables, which are no globals, because each global makes every base larger. */
const FIRST_PIECE: usize = 0;
const DECLARED_BYTES: usize = 4;
/** A bit for each stored number whose latest value is in a piece. */
const NUMBERS: usize = 8;
const RECORD_BYTES: usize = 12;

function variables(): usize {
  return memory.data(16, 4);
}
function head(): usize {
  return RETAINED_BASE + retainedBytes() - HEAD_BYTES;
}
/** Returns the bytes of the record's pieces, or 0 if there is no record. */
function recordBytes(): u32 {
  return load<u32>(variables(), RECORD_BYTES);
}
function checkOf(bytes: u32): u32 {
  return crc32(head() - bytes, <i32>(bytes + <u32>CHECK));
}
function seal(): void {
  store<u32>(head(), outboxBoot(), BOOT);
  store<u32>(head(), checkOf(recordBytes()), CHECK);
}
function appDigest(): u32 {
  return crc32(buildSpare(), hal_identity(IDENTITY_APP, buildSpare(), NAME_BYTES_MAX));
}
function bytesOf(piece: usize): u32 {
  return PIECE_HEAD + ((load<u32>(piece, 8) + 3) & ~3);
}

/** Takes over the record of the boot before. Call it before that boot is counted, and before anything enters the outbox. */
export function retainedRecover(kept: bool): void {
  const bytes = load<u32>(head());
  if (!kept || bytes > retainedBytes() || (bytes & 3) != 0 || !outboxCanSpare(bytes + HEAD_BYTES)) return;
  if (load<u32>(head(), BOOT) != outboxBoot() || load<u32>(head(), CHECK) != checkOf(bytes)) return;
  store<u32>(variables(), bytes, RECORD_BYTES);
  outboxSpare(bytes + HEAD_BYTES);
}

/** Lets the app's time run on. Call it once the boot is counted. */
export function retainedOpen(): void {
  if (recordBytes() == 0) return;
  const passedUs = load<u64>(head(), UPTIME) + <u64>hal_power_ms(1) * 1000;
  store<u64>(head(), load<u64>(head(), ORIGIN) + passedUs, ORIGIN);
  store<u64>(head(), 0, UPTIME);
  if (load<u32>(head(), PHASE) == POWERED_DOWN)
    store<u32>(head(), hal_power_ms(0) == 0 ? AFTER_UNKNOWN_TIME : AWAKE, PHASE);
  seal();
}

/** The app's import. Returns the time that `now_us()` must be added to for a clock that runs on through power-downs. */
export function retained_origin_us(): u64 {
  return canRetain() && recordBytes() != 0 ? load<u64>(head(), ORIGIN) : 0;
}

/**
 * Declares the app's next piece, and fills it from the record. `number` is the stored number whose latest value
 * the piece has, or -1. Returns the size of the piece if it was filled, and otherwise 0 or a status.
 *
 * For a piece that is declared already, it replaces the record's copy at once.
 */
export function retainPiece(piece: usize, number: u32, isInSetup: bool): i32 {
  const declared = load<u32>(variables(), DECLARED_BYTES);
  if (declared == 0) store<usize>(variables(), piece, FIRST_PIECE);
  const offset = <u32>(piece - load<usize>(variables(), FIRST_PIECE));
  const isMine = recordBytes() != 0 && load<u32>(head(), APP) == appDigest();
  const asked = (buildSpare() + 3) & ~3;
  if (offset > declared || hal_app_read(piece, asked, PIECE_HEAD) != 0) return -ARGUMENT;
  if (load<u32>(asked, 8) > retainedBytes()) return -POOL_FULL;
  const bytes = bytesOf(asked);
  const found = isMine ? find(load<u32>(asked), bytes) : 0;
  if (offset < declared) {
    if (found == 0) return 0;
    hal_app_read(piece + PIECE_HEAD, found + PIECE_HEAD, bytes - PIECE_HEAD);
    enter(load<u32>(head(), PHASE));
    return 0;
  }
  if (!isInSetup) return -SETUP_ONLY;
  if (!outboxCanSpare(declared + bytes + HEAD_BYTES)) return -POOL_FULL;
  outboxSpare(max(declared + bytes, recordBytes()) + HEAD_BYTES);
  store<u32>(variables(), declared + bytes, DECLARED_BYTES);
  if (number < <u32>STORED_MAX)
    store<u32>(variables(), load<u32>(variables(), NUMBERS) | (1 << number), NUMBERS);
  if (found == 0 || hal_app_write(piece + PIECE_HEAD, found + PIECE_HEAD, bytes - PIECE_HEAD) != 0) return 0;
  return bytes;
}

/** Returns the record's piece with this tag and size, or 0. */
function find(tag: u32, bytes: u32): usize {
  if ((tag & IS_TIMED) != 0 && load<u32>(head(), PHASE) == AFTER_UNKNOWN_TIME) return 0;
  let piece = head() - recordBytes();
  // The app has written the lengths, so each one may be wrong.
  while (piece + bytes <= head() && load<u32>(piece, 8) < recordBytes()) {
    if (load<u32>(piece) == tag && bytesOf(piece) == bytes) return piece;
    piece += bytesOf(piece);
  }
  return 0;
}

/** Forgets the declarations of an app that starts again. */
export function retainedUndeclare(): void {
  store<u32>(variables(), 0, DECLARED_BYTES);
  store<u32>(variables(), 0, NUMBERS);
}

/**
 * Drops the record before an update or a restart by command. If the app has failed before it has declared anything, its totals
 * are only in the record, so that stays for the next app.
 */
export function retainedEnd(): void {
  if (load<u32>(variables(), DECLARED_BYTES) != 0) forget();
}

/** Drops the record, and gives its room back to the outbox. */
function forget(): void {
  store<u32>(variables(), 0, RECORD_BYTES);
  if (outboxHasSpared(HEAD_BYTES)) store<u32>(head(), 0);
  outboxSpare(0);
}

/** Copies the pieces into the record, at the end of a wake-up that has gone well. */
export function retainedCopy(): void {
  const declared = load<u32>(variables(), DECLARED_BYTES);
  // The messages of a former app may still lie in the record's place. They are worth more.
  if (declared == 0 || !outboxHasSpared(declared + HEAD_BYTES)) {
    if (declared == 0 || recordBytes() != 0) forget();
    return;
  }
  store<u64>(head(), retained_origin_us(), ORIGIN);
  store<u32>(head(), appDigest(), APP);
  store<u32>(head(), declared);
  store<u32>(variables(), declared, RECORD_BYTES);
  hal_app_read(load<usize>(variables(), FIRST_PIECE), head() - declared, declared);
  enter(AWAKE);
}

/**
 * Prepares the record for a power-down. The pieces of an app that has failed stay as they were. Returns a bit for each stored
 * number that needs no write to flash.
 */
export function retainedPowerDown(isAppSound: bool): u32 {
  if (isAppSound) retainedCopy();
  if (recordBytes() == 0) return 0;
  enter(POWERED_DOWN);
  return load<u32>(variables(), NUMBERS);
}

function enter(phase: u32): void {
  store<u32>(head(), phase, PHASE);
  store<u64>(head(), hal_now_us(), UPTIME);
  seal();
}
