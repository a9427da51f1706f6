/**
 * Closures that the SDK calls. The SDK takes plain functions, which have no context, so the front end
 * generates a pool of functions for each signature. Function number N calls the closure in entry N.
 *
 * An entry has the closure at +0 (0 if the entry is free), and at +4 a key that says what it is registered
 * for. The key is 0 for a registration that lasts for ever.
 */
import { visitAt } from "./collector";
import { throwRangeError } from "./exceptions";

/** boards/toolchain/front-end/lower/calls/sdk-callbacks.ts generates as many functions. */
const POOL_ENTRIES: u32 = 32;
/** The entry becomes free when its closure is called. */
const ONCE: u32 = 0x8000_0000;

/** Returns the index of the entry. A key other than 0 replaces the entry that has the same key. */
export function bindCallback(pool: u32, closure: u32, key: u32): u32 {
  if (key != 0 && key != ONCE) releaseKey(pool, key);
  for (let index: u32 = 0; index < POOL_ENTRIES; index += 1) {
    const entry = pool + (index << 3);
    if (load<u32>(entry) != 0) continue;
    store<u32>(entry, closure);
    store<u32>(entry, key, 4);
    return index;
  }
  throwRangeError(changetype<u32>("More than 32 callbacks of one kind are registered with the SDK"));
  return 0;
}

/** Notes what a one-time registration returned: a negative error code, 0, or the id for `cancel()`. */
export function settleCallback(pool: u32, index: u32, status: i32): void {
  if (status < 0) store<u32>(pool + (index << 3), 0);
  else store<u32>(pool + (index << 3), ONCE | status, 4);
}
export function cancelCallback(pool: u32, id: i32): void {
  if (id > 0) releaseKey(pool, ONCE | id);
}

export function takeCallback(pool: u32, index: u32): u32 {
  const entry = pool + (index << 3);
  const closure = load<u32>(entry);
  if (load<u32>(entry, 4) >= ONCE) store<u32>(entry, 0);
  return closure;
}

export function visitCallbacks(pool: u32): void {
  for (let index: u32 = 0; index < POOL_ENTRIES; index += 1) visitAt(pool + (index << 3));
}

function releaseKey(pool: u32, key: u32): void {
  for (let entry = pool; entry < pool + (POOL_ENTRIES << 3); entry += 8)
    if (load<u32>(entry, 4) == key) store<u32>(entry, 0);
}
