/**
 * What an app and the C program around it expect of each other. A release lists it in full. A board's hello has
 * little room, so it has six bytes for each function and event, which are little-endian:
 *
 * ```
 *   u32: the CRC-32 of the name, whose highest bit is replaced by 1 for an event     u16: typesCode()
 * ```
 */
import { crc32 } from "./crc.ts";

/** The numbers that can pass between the two, with their types in C and the ranges of the integers. */
export const HOST_NUMBERS = {
  i8: { c: "int8_t", range: [-0x80, 0x7f] },
  u8: { c: "uint8_t", range: [0, 0xff] },
  i16: { c: "int16_t", range: [-0x8000, 0x7fff] },
  u16: { c: "uint16_t", range: [0, 0xffff] },
  i32: { c: "int32_t", range: [-0x8000_0000, 0x7fff_ffff] },
  u32: { c: "uint32_t", range: [0, 0xffff_ffff] },
  f32: { c: "float", range: undefined },
  f64: { c: "double", range: undefined },
} as const;
export type HostNumber = keyof typeof HOST_NUMBERS;
export const HOST_NUMBERS_MAX = 3;

export interface HostTypes {
  /** The name of the array that comes before the numbers, if the function has one. */
  readonly bytes?: string;
  readonly parameters: readonly { readonly name: string; readonly type: HostNumber }[];
  readonly result?: HostNumber;
}

export interface HostEntry {
  /** The app calls a function, and the program posts an event. */
  readonly kind: "function" | "event";
  readonly name: string;
  /** The names in `callHost()` and `onHostCall()` have none. */
  readonly types?: HostTypes;
}

const IS_EVENT = 0x8000_0000;
const ENTRY_BYTES = 6;
const encoder = new TextEncoder();

export function entryId({ kind, name }: HostEntry): number {
  return (crc32(encoder.encode(name)) % IS_EVENT) + (kind === "event" ? IS_EVENT : 0);
}
export function isEventId(id: number): boolean {
  return id >= IS_EVENT;
}

/** Returns 0 without types, and otherwise a number below 2 ** 15 that no other types have. Names do not count. */
export function typesCode(types: HostTypes | undefined): number {
  if (types === undefined) return 0;
  const names = Object.keys(HOST_NUMBERS);
  const all = [
    types.result,
    ...Array.from({ length: HOST_NUMBERS_MAX }, (_, at) => types.parameters[at]?.type),
  ];
  const digits = all.reduce((code, type) => code * (names.length + 1) + names.indexOf(type ?? "") + 1, 0);
  return 1 + 2 * digits + Number(types.bytes !== undefined);
}

/** Returns the code of each entry's types, by its id. */
export function entriesIn(bytes: Uint8Array): ReadonlyMap<number, number> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const offsets = Array.from({ length: Math.floor(bytes.length / ENTRY_BYTES) }, (_, at) => at * ENTRY_BYTES);
  return new Map(offsets.map((at) => [view.getUint32(at, true), view.getUint16(at + 4, true)]));
}

/** Returns the first parameter that cannot take its number, because that is no integer of its range. */
export function unfitParameter(
  types: HostTypes,
  numbers: readonly number[],
): HostTypes["parameters"][number] | undefined {
  return types.parameters.find(({ type }, at) => !fitsHostNumber(type, numbers[at] ?? 0));
}
export function fitsHostNumber(type: HostNumber, number: number): boolean {
  const { range } = HOST_NUMBERS[type];
  return range === undefined || (Number.isInteger(number) && number >= range[0] && number <= range[1]);
}
