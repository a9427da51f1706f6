/** Reads one received message as tokens; fields are found by key, list elements by walking. */

import { CommonKey } from "../../assembly/codec/keys.generated";
import { decodedKind, decodeMessage } from "../../assembly/codec/message";
import {
  TOKEN_BYTES,
  TYPE_BOOL,
  TYPE_FLOAT,
  TYPE_TEXT,
  tokenFloat,
  tokenKey,
  tokenLength,
  tokenPointer,
  tokenType,
  tokenValue,
} from "../../assembly/codec/token";
import { VALUE_BOOL, VALUE_NUMBER, VALUE_TEXT } from "./build";
import { TOKENS_MAX } from "./sizes";
import { tokens } from "./tokens";

let count: i32 = 0;

/** Kind of the message, or the negative of a code. */
export function parse(ptr: usize, length: i32): i32 {
  count = decodeMessage(ptr, length, tokens, TOKENS_MAX);
  return count < 0 ? count : <i32>decodedKind();
}
/**
 * Returns the index of a top-level field, or -1. The elements of a gateway's lists have the keys 0 and 1, and
 * a field with one of these keys stands before every list.
 */
export function parseFind(key: u8): i32 {
  for (let index = 0; index < count; index += 1) if (tokenKey(at(index)) == key) return index;
  return -1;
}
function at(index: i32): usize {
  return tokens + <usize>index * TOKEN_BYTES;
}
/** Returns a number by its key, or 0 if it is absent. */
export function parseUint(key: u8): u64 {
  const index = parseFind(key);
  return index < 0 ? 0 : tokenValue(at(index));
}
/** Returns the stamp, or 0. No element of a list has a key as high as this one. */
export function parseStamp(): u64 {
  return parseUint(CommonKey.hlc);
}
/** Returns a token's number, or the bits of its float. */
export function parseBits(index: i32): u64 {
  return tokenValue(at(index));
}
export function parseLength(index: i32): u32 {
  return tokenLength(at(index));
}
export function parsePointer(index: i32): usize {
  return tokenPointer(at(index));
}
/** Type of a `value` token as an app sees it. */
export function parseValueType(index: i32): u32 {
  const type = tokenType(at(index));
  if (type == TYPE_TEXT) return VALUE_TEXT;
  return type == TYPE_BOOL ? VALUE_BOOL : VALUE_NUMBER;
}
export function parseValue(index: i32): f64 {
  const token = at(index);
  const type = tokenType(token);
  if (type == TYPE_FLOAT) return tokenFloat(token);
  if (type == TYPE_BOOL) return <f64>tokenValue(token);
  return <f64>(<i64>tokenValue(token));
}
