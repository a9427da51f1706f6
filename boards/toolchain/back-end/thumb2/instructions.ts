/**
 * The encodings of Thumb-2 and of the single-precision FPU (ARMv7-M Architecture Reference Manual, A5.3, A6
 * and A7.7). Each function returns halfwords, and uses a 16-bit form if one fits. Those forms set the flags.
 */
import { CONDITIONS, type Condition, type Label } from "../ir.ts";
import type { Form, Reference } from "../relocatable/link.ts";
import * as thumb from "../thumb/instructions.ts";
import { field, IP, LR, SP } from "../thumb/instructions.ts";

/** r11 points to the arena. */
export const ARENA = 11;
/** In short code, r7 points to the arena, and r11 to the table of imports. */
export const SHORT_ARENA = 7;
export const SHORT_IMPORTS = 11;
export const PC = 15;
/** The largest immediate of addw, subw and an access. An access reaches only 255 bytes back. */
export const OFFSET_MAX = 4095;
export const OFFSET_MIN = -255;

const OPERATIONS = {
  and: 0,
  bic: 1,
  or: 2,
  orn: 3,
  xor: 4,
  add: 8,
  adc: 10,
  sbc: 11,
  sub: 13,
  rsb: 14,
} as const;
export type Operation = keyof typeof OPERATIONS;
/** The position is the number that an instruction has for the shift. */
export const SHIFTS = ["lsl", "lsr", "asr", "ror"] as const;
type Shift = (typeof SHIFTS)[number];
/** These take two registers, and mla and mls a third. clz and rbit name their operand twice. */
export const THREE_REGISTERS = {
  mul: [0xfb00, 0xf000],
  mla: [0xfb00, 0x0000],
  mls: [0xfb00, 0x0010],
  sdiv: [0xfb90, 0xf0f0],
  udiv: [0xfbb0, 0xf0f0],
  clz: [0xfab0, 0xf080],
  rbit: [0xfa90, 0xf0a0],
} as const;
/** Each takes s0, or s0 and s1, and leaves its result in s0. */
export const FLOATING = {
  fadd: [0xee30, 0x0a20],
  fsub: [0xee30, 0x0a60],
  fmul: [0xee20, 0x0a20],
  fdiv: [0xee80, 0x0a20],
  fsqrt: [0xeeb1, 0x0ac0],
  fcmp: [0xeeb4, 0x0a60],
  i2f: [0xeeb8, 0x0ac0],
  ui2f: [0xeeb8, 0x0a40],
  f2iz: [0xeebd, 0x0ac0],
  f2uiz: [0xeebc, 0x0ac0],
} as const;

export const areLow = (...registers: number[]): boolean =>
  registers.every((one) => one < thumb.LOW_REGISTERS);
const fiveBits = (value: number): number => field(value >> 2, 3, 12) | ((value & 3) << 6);
const withTwelveBits = (first: number, to: number, bits: number): number[] => [
  first | field(bits >> 11, 1, 10),
  ((bits & 0x700) << 4) | (to << 8) | (bits & 0xff),
];
const firstHalf = (op: Operation, x: number, setsFlags: boolean): number =>
  (OPERATIONS[op] << 5) | (setsFlags ? 0x10 : 0) | x;

/** Returns the 12 bits that stand for a constant (A5.3.2), or -1 if there are none. */
function immediateBits(constant: number): number {
  const value = constant >>> 0;
  const byte = (value | (value >> 8)) & 0xff;
  const pattern = [1, 0x0001_0001, 0x0100_0100, 0x0101_0101].findIndex((copies) => byte * copies === value);
  if (pattern >= 0) return (pattern << 8) | byte;
  const shift = 24 - Math.clz32(value);
  return value % 2 ** shift === 0 ? ((32 - shift) << 7) | ((value >>> shift) & 0x7f) : -1;
}
export const isImmediate = (value: number): boolean => immediateBits(value) >= 0;

export const move = (to: number, from: number): number[] =>
  to === from ? [] : [thumb.anyRegisters("mov", to, from)];

export function constant(to: number, value: number): number[] {
  if (areLow(to) && value <= 255) return [thumb.immediate("mov", to, value)];
  if (isImmediate(value)) return withImmediate("or", to, PC, value);
  if (isImmediate(~value)) return withImmediate("orn", to, PC, ~value);
  const half = (first: number, bits: number) => withTwelveBits(first | (bits >> 12), to, bits & 0xfff);
  return [...half(0xf240, value & 0xffff), ...(value > 0xffff ? half(0xf2c0, value >>> 16) : [])];
}

export function withImmediate(
  op: Operation,
  to: number,
  x: number,
  value: number,
  setsFlags = false,
): number[] {
  if (op === "add" || op === "sub") {
    if (areLow(to, x) && value <= 7) return [thumb.sumImmediate(op, to, x, value)];
    if (areLow(to) && to === x && value <= 255) return [thumb.immediate(op, to, value)];
    if (to === SP && value <= thumb.STACK_STEP_BYTES_MAX) return [thumb.moveStack(op, value)];
    if (!setsFlags && value <= OFFSET_MAX)
      return withTwelveBits((op === "add" ? 0xf200 : 0xf2a0) | x, to, value);
  }
  if (op === "rsb" && value === 0 && areLow(to, x)) return [thumb.twoRegisters("neg", to, x)];
  return withTwelveBits(0xf000 | firstHalf(op, x, setsFlags), to, immediateBits(value));
}

export function withRegister(op: Operation, to: number, x: number, y: number, setsFlags = false): number[] {
  if (to === y && to !== x && ["add", "adc", "and", "or", "xor"].includes(op))
    return withRegister(op, to, y, x, setsFlags);
  if (op === "add" || op === "sub") {
    if (areLow(to, x, y)) return [thumb.sum(op, to, x, y)];
    if (op === "add" && to === x && !setsFlags) return [thumb.anyRegisters(op, to, y)];
  } else if (to === x && areLow(to, y) && op !== "orn" && op !== "rsb")
    return [thumb.twoRegisters(op, to, y)];
  return [0xea00 | firstHalf(op, x, setsFlags), (to << 8) | y];
}

/** `y` is shifted by 1 to 31 bits first. */
export const withShifted = (
  op: Operation,
  to: number,
  x: number,
  y: number,
  [shift, count]: readonly [number, number],
): number[] => [0xea00 | firstHalf(op, x, false), fiveBits(count) | (to << 8) | (shift << 4) | y];

export function shiftByConstant(op: Shift, to: number, x: number, count: number): number[] {
  if (op !== "ror" && areLow(to, x)) return [thumb.shift(op, to, x, count)];
  return withShifted("or", to, PC, x, [SHIFTS.indexOf(op), count]);
}

export function shiftByRegister(op: Shift, to: number, x: number, y: number): number[] {
  if (to === x && areLow(to, y)) return [thumb.twoRegisters(op, to, y)];
  return [0xfa00 | (SHIFTS.indexOf(op) << 5) | x, 0xf000 | (to << 8) | y];
}

/** Extends the lowest `bits` bits, signed or unsigned. */
export function extend(sign: "s" | "u", to: number, x: number, bits: number): number[] {
  if ((bits === 8 || bits === 16) && areLow(to, x))
    return [thumb.twoRegisters(`${sign}xt${bits === 8 ? "b" : "h"}`, to, x)];
  return [(sign === "s" ? 0xf340 : 0xf3c0) | x, (to << 8) | field(bits - 1, 5, 0)];
}

export function threeRegisters(
  op: keyof typeof THREE_REGISTERS,
  to: number,
  [x = 0, y = x, third = 0]: readonly number[],
): number[] {
  if (op === "mul" && areLow(x, y) && (to === x || to === y))
    return [thumb.twoRegisters(op, to, to === x ? y : x)];
  const [first, second] = THREE_REGISTERS[op];
  return [first | x, second | (third << 12) | (to << 8) | y];
}

export const multiplyLong = (low: number, high: number, x: number, y: number): number[] => [
  0xfba0 | x,
  (low << 12) | (high << 8) | y,
];

/** Moves the operands to the FPU, computes, and moves the result back. A comparison's result is FPSCR. */
export function floating(op: keyof typeof FLOATING, to: number, [x = 0, y]: readonly number[]): number[] {
  return [
    y === undefined ? 0xee00 : 0xec40 | y,
    (x << 12) | 0x0a10,
    ...FLOATING[op],
    op === "fcmp" ? 0xeef1 : 0xee10,
    (to << 12) | 0x0a10,
  ];
}

export const compareRegisters = (x: number, y: number): number[] => [
  (areLow(x, y) ? thumb.twoRegisters : thumb.anyRegisters)("cmp", x, y),
];

export function compareConstant(x: number, value: number): number[] {
  if (areLow(x) && value <= 255) return [thumb.immediate("cmp", x, value)];
  if (isImmediate(value)) return withImmediate("sub", PC, x, value, true);
  if (isImmediate(-value)) return withImmediate("add", PC, x, -value >>> 0, true);
  return [...constant(IP, value), ...compareRegisters(x, IP)];
}

/** The next instruction runs only if the condition holds. */
export const onlyIf = (condition: Condition): number => 0xbf08 | (CONDITIONS[condition].code << 4);
/** The next instruction runs if the condition holds, and otherwise the one behind it does. */
export const eitherOr = (condition: Condition): number => {
  const { code } = CONDITIONS[condition];
  return 0xbf04 | (code << 4) | ((~code & 1) << 3);
};

export interface Access {
  readonly op: "load" | "store";
  readonly bytes: number;
  readonly isSigned?: boolean;
}
export const LOAD_WORD: Access = { op: "load", bytes: 4 };
const accessHalf = ({ op, bytes, isSigned }: Access, base: number): number =>
  0xf800 | (isSigned ? 0x100 : 0) | ((bytes >> 1) << 5) | (op === "load" ? 0x10 : 0) | base;

export function accessAt(access: Access, register: number, base: number, offset: number): number[] {
  const { op, bytes, isSigned } = access;
  if (offset < 0) return [accessHalf(access, base), (register << 12) | 0xc00 | field(-offset, 8, 0)];
  if (!isSigned && areLow(register) && offset % bytes === 0) {
    if (areLow(base) && offset < 32 * bytes) return [thumb.accessAt(op, bytes, register, base, offset)];
    if (base === SP && offset <= thumb.REACH_BYTES) return [thumb.accessStack(op, register, offset)];
  }
  return [accessHalf(access, base) | 0x80, (register << 12) | field(offset, 12, 0)];
}

export const accessIndexed = (access: Access, register: number, base: number, index: number): number[] => [
  accessHalf(access, base),
  (register << 12) | index,
];

export const pushWithLr = (registers: number): number[] =>
  registers <= 0xff ? [thumb.pushWithLr(registers)] : [0xe92d, registers | (1 << LR)];
export const popWithPc = (registers: number): number[] =>
  registers <= 0xff ? [thumb.popWithPc(registers)] : [0xe8bd, registers | (1 << PC)];

/** A branch counts its distance from four bytes behind its first one. */
const form = (bytes: number, least: number, most: number, encode: (offset: number) => number[]): Form => ({
  bytes,
  reach: [least + 4, most + 4],
  encode: (distance) => encode(distance - 4),
});
const FAR_BYTES = 0xf_fff0;

export const call = (to: Label): Reference => ({ to, forms: [form(4, -FAR_BYTES, FAR_BYTES, thumb.bl)] });

export function jump(to: Label): Reference {
  // One bit tells b.w from bl.
  const wide = (offset: number) => thumb.bl(offset).map((half, index) => half & ~(index << 14));
  return {
    to,
    forms: [form(2, -2048, 2046, (offset) => [thumb.branch(offset)]), form(4, -FAR_BYTES, FAR_BYTES, wide)],
  };
}

export function branchIf(condition: Condition, to: Label): Reference {
  const { code } = CONDITIONS[condition];
  const wide = (offset: number) => [
    0xf000 | ((offset >> 10) & 0x400) | (code << 6) | ((offset >> 12) & 0x3f),
    0x8000 | ((offset >> 5) & 0x2000) | ((offset >> 8) & 0x800) | ((offset >> 1) & 0x7ff),
  ];
  return {
    to,
    forms: [
      form(2, -256, 254, (offset) => [thumb.branchIf(code, offset)]),
      form(4, -FAR_BYTES, FAR_BYTES, wide),
    ],
  };
}

/** Compares a low register with zero and branches, in one instruction if the label is a little way ahead. */
export function branchOnZero(condition: "eq" | "ne", x: number, to: Label): Reference {
  const first = (condition === "eq" ? 0xb100 : 0xb900) | x;
  const short = form(2, 0, 126, (offset) => [first | ((offset & 64) << 3) | ((offset & 62) << 2)]);
  const compared = branchIf(condition, to).forms.map(
    ({ bytes, reach, encode }): Form => ({
      bytes: bytes + 2,
      reach: [reach[0] + 2, reach[1] + 2],
      encode: (distance) => [...compareConstant(x, 0), ...encode(distance - 2)],
    }),
  );
  return { to, forms: [short, ...compared] };
}
