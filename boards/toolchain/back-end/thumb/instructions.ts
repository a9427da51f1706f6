/** Encodings of Thumb-1 (ARMv6-M Architecture Reference Manual, A5.2 and A6.7). Registers are numbers. */
import { TardigradeError } from "../../../../protocols/error.ts";

/** Most instructions reach r0 to r7 only. */
export const LOW_REGISTERS = 8;
export const IP = 12;
export const SP = 13;
export const LR = 14;
/** The furthest that a load reaches from sp or pc. */
export const REACH_BYTES = 1020;
export const STACK_STEP_BYTES_MAX = 508;

/** `op first, second`: the first is the result, and for most an operand too. */
const TWO_REGISTERS = {
  and: 0x4000,
  xor: 0x4040,
  lsl: 0x4080,
  lsr: 0x40c0,
  asr: 0x4100,
  adc: 0x4140,
  sbc: 0x4180,
  ror: 0x41c0,
  neg: 0x4240,
  cmp: 0x4280,
  or: 0x4300,
  mul: 0x4340,
  bic: 0x4380,
  not: 0x43c0,
  sxth: 0xb200,
  sxtb: 0xb240,
  uxth: 0xb280,
  uxtb: 0xb2c0,
};
export type TwoRegisters = keyof typeof TWO_REGISTERS;
const ANY_REGISTERS = { add: 0x4400, cmp: 0x4500, mov: 0x4600 };
const IMMEDIATE = { mov: 0x2000, cmp: 0x2800, add: 0x3000, sub: 0x3800 };
const SHIFT = { lsl: 0x0000, lsr: 0x0800, asr: 0x1000 };
const SUM = { add: 0x1800, sub: 0x1a00 };
const DIRECTION = { store: 0, load: 0x0800 };
type Direction = keyof typeof DIRECTION;

/** A number that does not fit would silently become another instruction. */
export function field(value: number, bits: number, at: number): number {
  if (value !== (value & ((1 << bits) - 1)))
    throw new TardigradeError("INTERNAL", `${value} does not fit ${bits} bits of an instruction.`);
  return value << at;
}
const low = (first: number, second: number) => field(first, 3, 0) | field(second, 3, 3);

export const twoRegisters = (op: TwoRegisters, first: number, second: number) =>
  TWO_REGISTERS[op] | low(first, second);
/** Add and mov leave the flags alone. */
export const anyRegisters = (op: keyof typeof ANY_REGISTERS, first: number, second: number) =>
  ANY_REGISTERS[op] | field(first >> 3, 1, 7) | field(second, 4, 3) | (first & 7);
export const decodeMove = (halfword: number): { to: number; from: number } | undefined =>
  (halfword & 0xff00) === ANY_REGISTERS.mov
    ? { to: (halfword & 7) | ((halfword >> 4) & 8), from: (halfword >> 3) & 15 }
    : undefined;
export const immediate = (op: keyof typeof IMMEDIATE, register: number, value: number) =>
  IMMEDIATE[op] | field(register, 3, 8) | field(value, 8, 0);
export const shift = (op: keyof typeof SHIFT, to: number, from: number, count: number) =>
  SHIFT[op] | field(count, 5, 6) | low(to, from);
export const sum = (op: keyof typeof SUM, to: number, x: number, y: number) =>
  SUM[op] | field(y, 3, 6) | low(to, x);
export const sumImmediate = (op: keyof typeof SUM, to: number, x: number, value: number) =>
  sum(op, to, x, value) | 0x0400;

export const accessAt = (op: Direction, bytes: number, register: number, base: number, offset: number) =>
  (bytes === 4 ? 0x6000 : bytes === 2 ? 0x8000 : 0x7000) |
  DIRECTION[op] |
  field(offset / bytes, 5, 6) |
  low(register, base);
export const accessIndexed = (op: Direction, bytes: number, register: number, base: number, index: number) =>
  (bytes === 4 ? 0x5000 : bytes === 2 ? 0x5200 : 0x5400) |
  DIRECTION[op] |
  field(index, 3, 6) |
  low(register, base);
/** The base register moves past the words. */
export const accessMany = (op: Direction, base: number, registers: number) =>
  0xc000 | DIRECTION[op] | field(base, 3, 8) | registers;
export const accessStack = (op: Direction, register: number, offset: number) =>
  0x9000 | DIRECTION[op] | field(register, 3, 8) | field(offset / 4, 8, 0);
export const loadLiteral = (register: number, offset: number) =>
  0x4800 | field(register, 3, 8) | field(offset / 4, 8, 0);

export const moveStack = (op: "add" | "sub", bytes: number) =>
  (op === "add" ? 0xb000 : 0xb080) | field(bytes / 4, 7, 0);
export const push = (registers: number) => 0xb400 | registers;
export const pop = (registers: number) => 0xbc00 | registers;
export const pushWithLr = (registers: number) => 0xb500 | registers;
export const popWithPc = (registers: number) => 0xbd00 | registers;
export const bx = (register: number) => 0x4700 | field(register, 4, 3);
export const blx = (register: number) => 0x4780 | field(register, 4, 3);

/** Distances count from four bytes behind the instruction's first. */
const signed = (distance: number, bits: number) =>
  field(distance / 2 + (1 << (bits - 1)), bits, 0) ^ (1 << (bits - 1));
export const branchIf = (code: number, distance: number) => 0xd000 | (code << 8) | signed(distance, 8);
export const branch = (distance: number) => 0xe000 | signed(distance, 11);
export const bl = (distance: number) => [
  0xf000 | (signed(distance, 22) >> 11),
  0xf800 | (signed(distance, 22) & 0x7ff),
];
