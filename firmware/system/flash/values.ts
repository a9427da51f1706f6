/**
 * The app's key-value storage. Each value is one record of a flash log: the key's length in one byte, the
 * key, and the value. A write appends the new record, and then retires the old one. After a power cut between
 * the two steps, the key of the last record exists twice, and opening the storage completes the write.
 */
import {
  CAPABILITY_STORAGE,
  STORAGE_BYTES_MAX,
  STORAGE_KEY_BYTES_MAX,
  STORAGE_VALUE_BYTES_MAX,
} from "../../../assembly/codec/schema.generated";
import {
  ARGUMENT,
  CAPABILITY_DENIED,
  JOURNAL_FAILED,
  KEY_MISSING,
  NOT_SUPPORTED,
  STORAGE_FULL,
  STORAGE_WEAR,
} from "../../../assembly/errors/codes.generated";
import { allowed, isInShadow } from "../app";
import { built } from "../build";
import { AREA_VALUES, flashMemory, hasValues, PAYLOAD_BYTES_MAX, WRITTEN } from "../flash-area";
import { hal_app_read, hal_app_write } from "../hal";
import { FlashLog, logOf, NO_RECORD, recordBytes } from "./log";
import { isPair, pairOpened, pairSwap } from "./pair";
import { isWrittenOnce } from "./units";
import { BURST_BYTES, wearSpend } from "./wear";

/** With fewer free sectors, each write compacts one. That keeps a single write short. */
const FREE_SECTORS_WANTED: u32 = 5;
const ATTEMPTS_MAX: u32 = 3;
/**
 * Settings may use a second burst, so that an app which writes all the time cannot keep them from being saved. Their keys
 * begin with "setting:". A board that cannot save its vote is useless to its group, so keys that go on with "#group" have a third
 * burst, and room beyond the app's limit.
 */
const SETTING_PREFIX: u64 = 0x3a67_6e69_7474_6573;
/** These are the bytes 7 to 14 of such a key, "g:#group". Both are little-endian numbers. */
const GROUP_MARK: u64 = 0x7075_6f72_6723_3a67;
const GROUP_ROOM_BYTES: u32 = 1024;
/** Two sectors are an eighth of the usual storage. They hold an eighth as much, and each write wears them eight times as much. */
const PAIR_SHIFT: u32 = 3;

let isOpen: bool = false;
let usedBytes: u32 = 0;

/** Returns the value's length, or -ARGUMENT if it is longer than `capacity`. */
export function value_read(key: usize, keyLength: u32, to: usize, capacity: u32): i32 {
  if (!hasValues()) return -NOT_SUPPORTED;
  const record = lookUp(key, keyLength);
  if (record < 0) return record;
  const length = values().read(record, built(), PAYLOAD_BYTES_MAX) - 1 - keyLength;
  return to == 0 ? length : copyOut(to, capacity, built() + 1 + keyLength, length);
}

export function value_write(key: usize, keyLength: u32, from: usize, length: u32): i32 {
  if (!hasValues()) return -NOT_SUPPORTED;
  let old = lookUp(key, keyLength);
  if (old < 0 && old != -KEY_MISSING) return old;
  if (length > <u32>STORAGE_VALUE_BYTES_MAX) return -ARGUMENT;
  const log = values();
  const entry = flashMemory(WRITTEN);
  const status = hal_app_read(from, entry + 1 + keyLength, length);
  if (status < 0) return status;
  const entryBytes = 1 + keyLength + length;
  const isSameLength = old > 0 && log.read(old, built(), PAYLOAD_BYTES_MAX) == entryBytes;
  if (isSameLength && memory.compare(built(), entry, entryBytes) == 0) return 0;
  const usedAfter = usedBytes + recordBytes(entryBytes) - (old > 0 ? bytesOf(old) : 0);
  const isSetting = keyHas(entry, SETTING_PREFIX, 8);
  const isOfGroup = isSetting & keyHas(entry, GROUP_MARK, 14);
  const shift = isPair() ? PAIR_SHIFT : 0;
  const roomBytes = (<u32>STORAGE_BYTES_MAX + isOfGroup * GROUP_ROOM_BYTES) >> shift;
  if (usedAfter > max(usedBytes, roomBytes)) return -STORAGE_FULL;
  // An app shares the budget among its values as if they were in NOR flash. What a person sets must not suffer from that.
  const bursts = 1 + isSetting + (isOfGroup | u32(isWrittenOnce() && isInShadow()));
  if (!wearSpend(recordBytes(entryBytes) << shift, bursts * BURST_BYTES)) return -STORAGE_WEAR;
  if (!isPair() && log.freeSectors < FREE_SECTORS_WANTED) {
    if (!compact()) return -JOURNAL_FAILED;
    old = find();
  }
  if (!append(entry, entryBytes)) return -JOURNAL_FAILED;
  // A swap may have moved the old record.
  if (old > 0) log.retire(isPair() ? find() : old);
  usedBytes = usedAfter;
  return 0;
}

export function value_remove(key: usize, keyLength: u32): i32 {
  if (!hasValues()) return -NOT_SUPPORTED;
  const record = lookUp(key, keyLength);
  if (record < 0) return record;
  values().retire(record);
  if (!values().isRetired(record)) return -JOURNAL_FAILED;
  usedBytes -= bytesOf(record);
  return 0;
}

/**
 * Replaces a key with the next one in the order of their bytes, and returns its length. The empty key comes
 * before all others. The order does not depend on the log, so an app can write while it lists the keys.
 */
export function value_next_key(key: usize, keyLength: u32, capacity: u32): i32 {
  if (!hasValues()) return -NOT_SUPPORTED;
  const status = takeKey(key, keyLength);
  if (status < 0) return status;
  const log = values();
  const given = flashMemory(WRITTEN);
  const best = given + 1 + STORAGE_KEY_BYTES_MAX;
  store<u8>(best, 0);
  for (let record = log.first(); record != NO_RECORD; record = log.next(record)) {
    if (log.isRetired(record)) continue;
    log.read(record, built(), 1 + STORAGE_KEY_BYTES_MAX);
    if (isBefore(given, built()) && (load<u8>(best) == 0 || isBefore(built(), best)))
      memory.copy(best, built(), 1 + STORAGE_KEY_BYTES_MAX);
  }
  return load<u8>(best) == 0 ? -KEY_MISSING : copyOut(key, capacity, best + 1, load<u8>(best));
}

function values(): FlashLog {
  return logOf(AREA_VALUES);
}

function open(): void {
  const log = values();
  log.open(AREA_VALUES);
  if (isPair()) pairOpened(log);
  isOpen = true;
  let last = NO_RECORD;
  for (let record = log.first(); record != NO_RECORD; record = log.next(record)) {
    if (log.isRetired(record)) continue;
    if (log.isIntact(record)) {
      usedBytes += bytesOf(record);
      last = record;
    } else log.retire(record);
  }
  if (last == NO_RECORD) return;
  log.read(last, flashMemory(WRITTEN), PAYLOAD_BYTES_MAX);
  const older = <u32>find();
  if (older == last) return;
  log.retire(older);
  usedBytes -= bytesOf(older);
}

/** Copies the app's key to the start of the record that is being written. */
function takeKey(key: usize, length: u32): i32 {
  if (!allowed(CAPABILITY_STORAGE)) return -CAPABILITY_DENIED;
  if (length > <u32>STORAGE_KEY_BYTES_MAX) return -ARGUMENT;
  if (!isOpen) open();
  store<u8>(flashMemory(WRITTEN), <u8>length);
  return hal_app_read(key, flashMemory(WRITTEN) + 1, length);
}

function lookUp(key: usize, length: u32): i32 {
  const status = length == 0 ? -ARGUMENT : takeKey(key, length);
  return status < 0 ? status : find();
}

/** Returns the oldest valid record with the key of the record that is being written. */
function find(): i32 {
  const log = values();
  const key = flashMemory(WRITTEN);
  const length = <u32>load<u8>(key) + 1;
  for (let record = log.first(); record != NO_RECORD; record = log.next(record)) {
    if (log.isRetired(record) || log.read(record, built(), length) != length) continue;
    if (memory.compare(built(), key, length) == 0 && log.isIntact(record)) return record;
  }
  return -KEY_MISSING;
}

/** Moves the values of the oldest sector to the head, each as a write of its own, and frees that sector. */
function compact(): bool {
  const log = values();
  for (let record = log.first(); log.isInTail(record); record = log.next(record)) {
    if (log.isRetired(record) || !log.isIntact(record)) continue;
    if (!append(built(), log.read(record, built(), PAYLOAD_BYTES_MAX))) return false;
    log.retire(record);
  }
  log.release();
  return true;
}

function append(entry: usize, length: u32): bool {
  const log = values();
  for (let attempt: u32 = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    if (!log.fits(length) && log.freeSectors > 0) {
      if (isPair()) pairSwap(log);
      else log.grow();
    }
    if (log.fits(length) && log.append(0, entry, length)) return true;
  }
  return false;
}

/** Returns 1 if the key has these eight bytes up to its byte `last`, and otherwise 0. */
function keyHas(entry: usize, bytes: u64, last: usize): u32 {
  let found: u64 = 0;
  for (let at = last; at > last - 8; at -= 1) found = (found << 8) | load<u8>(entry + at);
  return u32(load<u8>(entry) >= last && found == bytes);
}

function bytesOf(record: u32): u32 {
  return recordBytes(values().lengthOf(record));
}

/** Compares two keys, each of which begins with its length. */
function isBefore(one: usize, other: usize): bool {
  const order = memory.compare(one + 1, other + 1, min(load<u8>(one), load<u8>(other)));
  return order == 0 ? load<u8>(one) < load<u8>(other) : order < 0;
}

function copyOut(to: usize, capacity: u32, from: usize, length: u32): i32 {
  const status = length > capacity ? -ARGUMENT : hal_app_write(to, from, length);
  return status < 0 ? status : length;
}
