/**
 * A gateway may be older than this firmware. Each welcome says what it speaks, and it is sent what came with
 * that version or before: a message goes without the fields that are later, and one of a later kind not at
 * all. A numbered one leaves a drop record under its number, so that the order has no hole; it stays in the
 * outbox until that is acknowledged, and a gateway that knows it gets it whole.
 *
 * Hello goes to every gateway as it is: nothing is known of it then, and what is later in it is skipped.
 */

import {
  MAJOR_MAP,
  readArgument,
  readerLeft,
  readerStart,
  readHead,
  skipItem,
} from "../../assembly/codec/cbor";
import { NEWER_FIELDS, NEWER_ROWS } from "../../assembly/codec/newer-fields";
import { PROTOCOL_MINOR } from "../../assembly/codec/schema.generated";
import { hasLargeTables } from "./large-tables";
import { parseUint } from "./parse";

const ROW_BYTES: usize = 3;
/** Key of the gateway's minor version in the welcome. */
const MINOR_KEY: u8 = 7;
/**
 * One that does not say it speaks 1.3 at most. All of 1.3 is safe for it: every kind is of 1.0, and fields
 * that it does not know it skips.
 */
const MINOR_UNSAID: u32 = 3;

/** An older gateway refuses an app with large tables. */
const MINOR_OF_LARGE_TABLES: u32 = 20;

const MINOR_OF_RECORDINGS: u32 = 20;

let minor: u32 = MINOR_UNSAID;

/** Takes the version from the parsed welcome. */
export function gatewayWelcome(): void {
  minor = max(<u32>parseUint(MINOR_KEY), MINOR_UNSAID);
  if (hasLargeTables()) gatewayReadsLargeTables();
}
export function gatewayReadsLargeTables(): void {
  minor = max(minor, MINOR_OF_LARGE_TABLES);
}
export function gatewayTakesRecordings(): bool {
  return minor >= MINOR_OF_RECORDINGS;
}
/** Whether there may be something in a message that the gateway does not know. */
export function gatewayIsOlder(): bool {
  return minor < PROTOCOL_MINOR;
}

/** Whether the gateway knows the kind of an encoded message. */
export function gatewayKnows(ptr: usize, length: i32): bool {
  return !gatewayIsOlder() || knows(kindOf(ptr, length), 0);
}
export function gatewayKnowsKind(kind: u32): bool {
  return knows(kind, 0);
}
function knows(kind: u32, key: u32): bool {
  for (let row: u32 = 0; row < NEWER_ROWS; row += 1) {
    const at = NEWER_FIELDS + <usize>row * ROW_BYTES;
    if (load<u8>(at) == kind && load<u8>(at, 1) == key) return load<u8>(at, 2) <= minor;
  }
  return true;
}
/** A message begins with the heads of its map, of key 0 and of the kind. */
function kindOf(ptr: usize, length: i32): u32 {
  readerStart(ptr, length);
  for (let heads = 0; heads < 3; heads += 1) readHead();
  return <u32>readArgument();
}

/**
 * Copies the pairs of a message that the gateway knows to `to`, which may be where it lies: its length there.
 */
export function gatewayPart(ptr: usize, length: i32, to: usize): i32 {
  const kind = kindOf(ptr, length);
  const end = ptr + <usize>length;
  readerStart(ptr, length);
  readHead();
  const pairs = <u32>readArgument();
  let at = to + 1;
  let kept: u32 = 0;
  for (let pair: u32 = 0; pair < pairs; pair += 1) {
    const from = end - <usize>readerLeft();
    readHead();
    const key = <u32>readArgument();
    skipItem();
    if (!knows(kind, key)) continue;
    const bytes = end - <usize>readerLeft() - from;
    memory.copy(at, from, bytes);
    at += bytes;
    kept += 1;
  }
  // The codec writes no map whose head is longer than this byte.
  store<u8>(to, <u8>((MAJOR_MAP << 5) | kept));
  return <i32>(at - to);
}
