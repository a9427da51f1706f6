/**
 * The usual tables of metrics, commands and states are as small as they are because each must fit into one
 * message. The large build of the system has room for more, and an app asks for that before it declares anything.
 * Every other app keeps the usual limits and messages in this build too.
 *
 * The gateway fetches large tables in pieces (protocols/large-tables.ts). The board has no memory for their encoded
 * form. For each piece it therefore writes all of them through this file, which keeps only that piece and a checksum.
 */
import { crc32Update } from "../../assembly/codec/crc32";
import { TABLES_PIECE_BYTES } from "../../assembly/codec/limits.generated";
import { IS_LARGE } from "./sizes";

let isAsked: bool = false;
let piece: usize = 0;
/** The offset of the next byte in the piece. It is negative before the piece begins. */
let position: i32 = 0;
let checksum: u32 = 0;

/** This is a constant in the other builds, whose compiler then drops the code for large tables. */
export function hasLargeTables(): bool {
  return IS_LARGE && isAsked;
}
export function largeTablesAsked(): void {
  isAsked = true;
}

/** Begins to write the tables. The piece that starts at `offset` goes to the address `to`. */
export function tablesStart(to: usize, offset: u16): void {
  piece = to;
  position = -(<i32>offset);
  checksum = 0;
}
export function tablesBytes(from: usize, length: u32): void {
  checksum = crc32Update(checksum, from, length);
  const start = max(position, 0);
  const end = min(position + <i32>length, TABLES_PIECE_BYTES);
  if (start < end) memory.copy(piece + start, from + (start - position), end - start);
  position += length;
}
export function tablesByte(value: u32): void {
  const byte = memory.data(1, 1);
  store<u8>(byte, value);
  tablesBytes(byte, 1);
}
export function tablesString(from: usize, length: u32): void {
  tablesByte(length);
  tablesBytes(from, length);
}

export function tablesPieceBytes(): i32 {
  return min(max(position, 0), TABLES_PIECE_BYTES);
}
/** Returns the checksum of the tables as they were written last. */
export function tablesChecksum(): u32 {
  return checksum;
}
