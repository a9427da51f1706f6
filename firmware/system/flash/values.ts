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
import { allowed } from "../app";
import { built } from "../build";
import { AREA_VALUES, flashMemory, hasValues, PAYLOAD_BYTES_MAX, WRITTEN } from "../flash-area";
import { hal_app_read, hal_app_write, hal_now_us } from "../hal";
import { FlashLog, logOf, NO_RECORD, RECORD_HEAD_BYTES } from "./log";

/** With fewer free sectors, each write compacts one. That keeps a single write short. */
const FREE_SECTORS_WANTED: u32 = 5;
const ATTEMPTS_MAX: u32 = 3;
/**
 * An app may write a burst, and then one byte for each 2^18 microseconds, which is 330 KB a day. Compaction
 * of a full storage multiplies that by about 3, so 64 KB with 100,000 erases last more than ten years.
 */
const BURST_BYTES: u32 = 131_072;
/**
 * Settings may use a second burst, so that an app which writes all the time cannot keep them from being saved. Their keys
 * begin with "setting:", which this is as a little-endian number.
 */
const SETTING_PREFIX: u64 = 0x3a67_6e69_7474_6573;
const BYTE_US_BITS: u64 = 18;

let isOpen: bool = false;
let usedBytes: u32 = 0;
/** The uptime, in the time of one byte, up to which the budget of writes is spent. */
let spentUntil: u32 = 0;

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
  const usedAfter = usedBytes + RECORD_HEAD_BYTES + entryBytes - (old > 0 ? bytesOf(old) : 0);
  if (usedAfter > <u32>STORAGE_BYTES_MAX) return -STORAGE_FULL;
  if (!spend(RECORD_HEAD_BYTES + entryBytes, isSetting(entry) ? 2 * BURST_BYTES : BURST_BYTES))
    return -STORAGE_WEAR;
  if (log.freeSectors < FREE_SECTORS_WANTED) {
    if (!compact()) return -JOURNAL_FAILED;
    old = find();
  }
  if (!append(entry, entryBytes)) return -JOURNAL_FAILED;
  if (old > 0) log.retire(old);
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
    if (!log.fits(length) && log.freeSectors > 0) log.grow();
    if (log.fits(length) && log.append(0, entry, length)) return true;
  }
  return false;
}

function isSetting(entry: usize): bool {
  let prefix: u64 = 0;
  for (let at: usize = 8; at > 0; at -= 1) prefix = (prefix << 8) | load<u8>(entry + at);
  return load<u8>(entry) > 8 && prefix == SETTING_PREFIX;
}

function spend(bytes: u32, burstBytes: u32): bool {
  const now = <u32>(hal_now_us() >> BYTE_US_BITS);
  const until = max(spentUntil, now) + bytes;
  if (until - now > burstBytes) return false;
  spentUntil = until;
  return true;
}

function bytesOf(record: u32): u32 {
  return RECORD_HEAD_BYTES + values().lengthOf(record);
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
