/**
 * Numbers of the app in the flash journal. A place is two keys: a tag, the CRC-32 of the app's name and the
 * number's, and the value. So a new version of an app finds its numbers in whatever order it declares them,
 * and another app finds none. A place is taken at the first write, and its tag is written last.
 */

import { crc32Update } from "../../assembly/codec/crc32";
import { NAME_BYTES_MAX, STORED_MAX } from "../../assembly/codec/schema.generated";
import { ARGUMENT, POOL_FULL } from "../../assembly/errors/codes.generated";
import { buildSpare } from "./build";
import { hal_app_read, hal_identity, hal_journal_read, hal_journal_write } from "./hal";
import { reserve } from "./memory";
import { IS_LARGE } from "./sizes";

const FIRST_KEY: u32 = 8;
const END_KEY: u32 = FIRST_KEY + 2 * STORED_MAX;
const IDENTITY_APP: u32 = 1;

/** Tags that the running app has declared. */
const tags: usize = reserve(<usize>STORED_MAX * 4);
let count: u32 = 0;
/**
 * A setting can look for a number that an earlier app has stored under its name. An app with large tables can have more
 * settings than there are places, so it only looks. These are the key of the last look, and a bit for each place found.
 */
let lookedKey: u32 = 0;
let foundPlaces: u32 = 0;

export function storageClear(): void {
  count = 0;
}

export function storageCount(): u32 {
  return count;
}

/** Index of a new number; -ARGUMENT for a name that is declared already. A look gives STORED_MAX. */
export function storageDeclare(name: usize, length: i32, isLook: bool): i32 {
  if (length < 1 || length > NAME_BYTES_MAX) return -ARGUMENT;
  if (count == STORED_MAX && !(IS_LARGE && isLook)) return -POOL_FULL;
  const text = buildSpare();
  const ofApp = crc32Update(0, text, hal_identity(IDENTITY_APP, text, NAME_BYTES_MAX));
  const status = hal_app_read(name, text, length);
  if (status != 0) return status;
  // 0 is the tag of a free place.
  const tag = crc32Update(~ofApp, text, length) | 1;
  if (isDeclared(tag)) return -ARGUMENT;
  if (IS_LARGE && isLook) {
    lookedKey = keyOf(tag);
    if (lookedKey != 0) foundPlaces |= bitOf(lookedKey);
    return STORED_MAX;
  }
  store<u32>(tags + count * 4, tag);
  count += 1;
  return <i32>count - 1;
}

export function storageRead(index: u32, initial: f64): f64 {
  const key = index < count ? keyOf(tagAt(index)) : IS_LARGE && index == STORED_MAX ? lookedKey : 0;
  return key == 0 ? initial : reinterpret<f64>(hal_journal_read(key + 1));
}

/** Only after set-up is it known which numbers of earlier apps may give way. */
export function storageWrite(index: u32, value: f64, mayEvict: bool): i32 {
  if (index >= count) return -ARGUMENT;
  const tag = tagAt(index);
  let key = keyOf(tag);
  if (key != 0) return hal_journal_write(key + 1, reinterpret<u64>(value));
  key = keyOf(0);
  if (key == 0) {
    if (!mayEvict) return -POOL_FULL;
    key = FIRST_KEY;
    while (isDeclared(<u32>hal_journal_read(key))) key += 2;
    if (IS_LARGE) key = unreadFrom(key);
  }
  let status = hal_journal_write(key, 0);
  if (status == 0) status = hal_journal_write(key + 1, reinterpret<u64>(value));
  return status == 0 ? hal_journal_write(key, tag) : status;
}

/** Returns a place that neither a number nor a setting needs, or else `first`. */
function unreadFrom(first: u32): u32 {
  for (let key = first; key < END_KEY; key += 2)
    if ((foundPlaces & bitOf(key)) == 0 && !isDeclared(<u32>hal_journal_read(key))) return key;
  return first;
}
function bitOf(key: u32): u32 {
  return 1 << (key >> 1);
}

function tagAt(index: u32): u32 {
  return load<u32>(tags + index * 4);
}
function isDeclared(tag: u32): bool {
  for (let index: u32 = 0; index < count; index += 1) if (tagAt(index) == tag) return true;
  return false;
}
function keyOf(tag: u32): u32 {
  for (let key = FIRST_KEY; key < END_KEY; key += 2) if (<u32>hal_journal_read(key) == tag) return key;
  return 0;
}
