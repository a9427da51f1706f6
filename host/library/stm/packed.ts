/**
 * Any value as a row of cells: its length in bytes, then its structured clone, six bytes a cell, which an f64
 * holds exactly. A number has the length 0 and follows as it is.
 */

import { messageOf } from "../../../protocols/error.ts";
import { whole } from "../../concurrency/space.ts";
import { argument } from "../../concurrency/waiting.ts";
import { cloneFromBytes, cloneToBytes } from "../../io/threads.ts";
import type { Cells } from "./engine.ts";

export type Packed = readonly number[];

const CELL_BYTES = 6;
const BYTES_MAX = 16_384;

/** Cells that a value of up to `bytesMax` needs. */
export function roomFor(bytesMax: number): number {
  return cellCount(whole("bytesMax", bytesMax, { min: 1, max: BYTES_MAX }));
}

export function pack(value: unknown, bytesMax: number): Packed {
  if (typeof value === "number") return [0, value];
  const bytes = bytesOf(value);
  if (bytes.length > bytesMax)
    throw argument(
      `The value takes ${bytes.length} bytes, and there is room for ${bytesMax}; raise bytesMax.`,
    );
  const packed = [bytes.length];
  for (let from = 0; from < bytes.length; from += CELL_BYTES) {
    let cell = 0;
    for (let at = from + CELL_BYTES - 1; at >= from; at -= 1) cell = cell * 256 + (bytes[at] ?? 0);
    packed.push(cell);
  }
  return packed;
}

export function unpack(packed: Packed): unknown {
  if (packed[0] === 0) return packed[1];
  const bytes = new Uint8Array(packed[0] as number);
  let cell = 0;
  for (let at = 0; at < bytes.length; at += 1) {
    cell = at % CELL_BYTES === 0 ? (packed[1 + at / CELL_BYTES] as number) : Math.floor(cell / 256);
    bytes[at] = cell;
  }
  return cloneFromBytes(bytes);
}

export function readPacked(cells: Cells, at: number): Packed {
  const length = cells.read(at);
  const packed = [length];
  for (let index = 1; index < cellCount(length); index += 1) packed.push(cells.read(at + index));
  return packed;
}

export function writePacked(cells: Cells, at: number, packed: Packed): void {
  for (let index = 0; index < packed.length; index += 1) cells.write(at + index, packed[index] as number);
}

function cellCount(bytes: number): number {
  return 1 + Math.max(1, Math.ceil(bytes / CELL_BYTES));
}

function bytesOf(value: unknown): Uint8Array {
  try {
    return cloneToBytes(value);
  } catch (cause) {
    throw argument(`Only plain data goes into shared memory: ${messageOf(cause)}`, cause);
  }
}
