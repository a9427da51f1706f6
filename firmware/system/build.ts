/** Builds one message at a time from tokens (assembly/codec/token.ts) and encodes it. */

import { isReducible } from "../../assembly/codec/cbor";
import { encodeMessage } from "../../assembly/codec/message";
import { FRAME_CRC_BYTES, HISTOGRAM_BYTES_MAX } from "../../assembly/codec/schema.generated";
import {
  TOKEN_BYTES,
  TYPE_BOOL,
  TYPE_BYTES,
  TYPE_ELEMENT,
  TYPE_FLOAT,
  TYPE_INT,
  TYPE_LIST,
  TYPE_TEXT,
  TYPE_U64,
  TYPE_UINT,
  tokenStore,
} from "../../assembly/codec/token";
import { FRAME_HEAD_ROOM } from "./frame";
import { hal_app_read } from "./hal";
import { reserve } from "./memory";
import { SENT_BYTES_MAX, TOKENS_MAX } from "./sizes";
import { tokens } from "./tokens";

/** Output with room around the message, so that it becomes a frame in place. */
const output: usize = reserve(FRAME_HEAD_ROOM + SENT_BYTES_MAX + FRAME_CRC_BYTES) + FRAME_HEAD_ROOM;
let count: i32 = 0;
let kind: u32 = 0;
/** Fields that a message must have; what comes behind them may be left out when it is too long. */
let needed: i32 = 0;

/** Value types as an app passes them. */
export const VALUE_NONE: u32 = 0;
export const VALUE_BOOL: u32 = 1;
export const VALUE_NUMBER: u32 = 2;
export const VALUE_TEXT: u32 = 3;

function put(type: u8, key: u8, length: u32, value: u64): void {
  if (count >= TOKENS_MAX) unreachable();
  tokenStore(tokens + <usize>count * TOKEN_BYTES, type, key, length, value);
  count += 1;
}

export function buildStart(ofKind: u32): void {
  kind = ofKind;
  count = 0;
}
export function buildMark(): void {
  needed = count;
}
export function buildLeaveOut(): void {
  count = needed;
}
export function buildUint(key: u8, value: u64): void {
  put(TYPE_UINT, key, 0, value);
}
export function buildU64(key: u8, value: u64): void {
  put(TYPE_U64, key, 0, value);
}
export function buildInt(key: u8, value: i64): void {
  put(TYPE_INT, key, 0, <u64>value);
}
export function buildText(key: u8, ptr: usize, length: i32): void {
  put(TYPE_TEXT, key, <u32>length, <u64>ptr);
}
export function buildBytes(key: u8, ptr: usize, length: i32): void {
  put(TYPE_BYTES, key, <u32>length, <u64>ptr);
}
/** Adds bytes of the app, and returns a status. They wait at the output's end, behind the earlier fields. */
export function buildAppBytes(key: u8, app: usize, length: i32): i32 {
  const spare = output + SENT_BYTES_MAX - length;
  const status = hal_app_read(app, spare, length);
  if (status == 0) buildBytes(key, spare, length);
  return status;
}
/** Does the same for two ranges, which it joins. */
export function buildJoinedBytes(
  key: u8,
  first: usize,
  firstBytes: i32,
  second: usize,
  secondBytes: i32,
): void {
  const spare = output + SENT_BYTES_MAX - firstBytes - secondBytes;
  if ((hal_app_read(first, spare, firstBytes) | hal_app_read(second, spare + firstBytes, secondBytes)) == 0)
    buildBytes(key, spare, firstBytes + secondBytes);
}
/** Room for up to 512 bytes: the output's end, which the encoder reads before it writes there. */
export function buildSpare(): usize {
  return output + SENT_BYTES_MAX - HISTOGRAM_BYTES_MAX;
}
export function buildFloat(key: u8, value: f64): void {
  put(TYPE_FLOAT, key, 0, reinterpret<u64>(value));
}
/** A `value` field; numbers that are integers travel as integers. */
export function buildValue(key: u8, type: u32, value: f64): void {
  if (type == VALUE_BOOL) put(TYPE_BOOL, key, 0, value > 0 ? 1 : 0);
  else if (isReducible(value)) put(TYPE_INT, key, 0, <u64>(<i64>value));
  else buildFloat(key, value);
}
export function buildList(key: u8, elements: u32): void {
  put(TYPE_LIST, key, elements, 0);
}
export function buildElement(): void {
  put(TYPE_ELEMENT, 0, 0, 0);
}
/** Bytes at `built()`, or the negative of a code. */
export function buildEnd(): i32 {
  return encodeMessage(kind, tokens, count, output, SENT_BYTES_MAX);
}
export function built(): usize {
  return output;
}
