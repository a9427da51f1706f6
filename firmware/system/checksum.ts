/**
 * Sums up the messages that a short hello stands for (protocols/short-hello.ts). While that goes on, the system builds them as
 * if it sent them, but without what differs from one session to the next.
 */
import { crc32Update } from "../../assembly/codec/crc32";
import { hal_has_app_data, hal_link_kind } from "./hal";
import { IS_COMPACT } from "./sizes";

let isOpen: bool = false;
let sum: u32 = 0;

/** It is a constant in each base, so that those on a serial line have none of this code. */
export function hasShortHello(): bool {
  return !IS_COMPACT && hal_has_app_data() != 0 && hal_link_kind() == 0;
}
export function isSumming(): bool {
  return hasShortHello() && isOpen;
}
/** Returns the value of a field that the checksum leaves out. */
export function unlessSumming(value: u64): u64 {
  return isSumming() ? 0 : value;
}

export function checksumBegin(): void {
  isOpen = true;
  sum = 0;
}
export function checksumAdd(ptr: usize, length: i32): i32 {
  sum = crc32Update(sum, ptr, length);
  return 0;
}
export function checksumEnd(): u32 {
  isOpen = false;
  return sum;
}
