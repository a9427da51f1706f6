/**
 * An app keeps a state in flash by declaring it with the value of the stored number that has the same name. This file
 * notices that, so that the report can tell the gateway that the state's first value is no default.
 */
import { STORED_MAX } from "../../assembly/codec/limits.generated";
import { setFactBit } from "./app-data";
import { textLength, textPtr } from "./text";

let count: i32 = 0;

/** Notes the value that the flash has for the name in the buffer of text.ts. */
export function noteStored(value: f64): void {
  if (isNaN(value) || count == STORED_MAX) return;
  store<u32>(digests() + 4 * count, digestOf(value));
  count += 1;
}

/** Takes the initial value of the state whose name is in the buffer of text.ts. */
export function noteInitial(slot: i32, value: f64): void {
  if (slot < 0) return;
  for (let at = 0; at < count; at += 1)
    if (load<u32>(digests() + 4 * at) == digestOf(value)) setFactBit(slot, true);
}

function digestOf(value: f64): u32 {
  const bits = reinterpret<u64>(value);
  let digest = <u32>bits ^ <u32>(bits >> 32);
  for (let at = 0; at < textLength(); at += 1) digest = (digest ^ load<u8>(textPtr() + at)) * 0x0100_0193;
  return digest;
}

function digests(): usize {
  return memory.data(4 * STORED_MAX, 4);
}
