/**
 * The encodings of RV32IMC (The RISC-V Instruction Set Manual, volume I: "RV32I", "M" and "C"). Registers are
 * numbers, and immediates are signed. Each function returns halfwords, and uses a compressed form if one
 * fits.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Label } from "../ir.ts";
import type { Form, Reference } from "../relocatable/link.ts";

export const ZERO = 0;
export const RA = 1;
export const SP = 2;
/** The allocator leaves t0 to t3 to the encoder and the stubs. */
export const T0 = 5;
export const T1 = 6;
export const T2 = 7;
export const T3 = 28;
export const A0 = 10;
export const A1 = 11;
export const A2 = 12;
export const A3 = 13;
/** s10 points to the host's table of imports, and s11 to the arena. */
export const IMPORTS = 26;
export const ARENA = 27;
/** In short code, s1 points to the arena. */
export const SHORT_ARENA = 9;
export const arenaOf = ({ isShortened }: { readonly isShortened: boolean }): number =>
  isShortened ? SHORT_ARENA : ARENA;

/** Each has its funct3 and its funct7. */
const OPERATIONS = {
  add: [0, 0],
  sub: [0, 32],
  lsl: [1, 0],
  slt: [2, 0],
  sltu: [3, 0],
  xor: [4, 0],
  lsr: [5, 0],
  asr: [5, 32],
  or: [6, 0],
  and: [7, 0],
  mul: [0, 1],
  mulhu: [3, 1],
  div: [4, 1],
  divu: [5, 1],
  rem: [6, 1],
  remu: [7, 1],
} as const;
export type Operation = keyof typeof OPERATIONS;
const COMPRESSED_WITH_REGISTER: readonly Operation[] = ["sub", "xor", "or", "and"];
const COMPRESSED_WITH_IMMEDIATE: readonly Operation[] = ["lsr", "asr", "and"];
/** Changing the lowest bit gives the opposite condition. */
export const BRANCHES = { eq: 0, ne: 1, lt: 4, ge: 5, lo: 6, hs: 7 } as const;

export const fitsBits = (value: number, bits: number): boolean =>
  (value << (32 - bits)) >> (32 - bits) === (value | 0);
/** Returns the part of a constant that an immediate holds. The rest is a multiple of 4096. */
export const lowPart = (value: number): number => (value << 20) >> 20;
/** Most compressed instructions reach x8 to x15 only. */
const isNear = (register: number): boolean => register >> 3 === 1;
const halves = (word: number): number[] => [word & 0xffff, word >>> 16];
/** Returns the listed bits of a value side by side, with the last of them at bit `at`. */
const scatter = (value: number, bits: readonly number[], at: number): number =>
  bits.reduce((all, bit) => (all << 1) | ((value >> bit) & 1), 0) << at;
const sixBits = (value: number): number => scatter(value, [5], 12) | ((value & 31) << 2);

/** A number that does not fit would silently become another instruction. */
function twelveBits(value: number): number {
  if (fitsBits(value, 12)) return value & 0xfff;
  throw new TardigradeError("INTERNAL", `${value} does not fit 12 bits of an instruction.`);
}

export function move(to: number, from: number): number[] {
  if (to === from) return [];
  return [(from === ZERO ? 0x4001 : 0x8002 | (from << 2)) | (to << 7)];
}

export function withRegister(op: Operation, to: number, x: number, y: number): number[] {
  if (to === y && to !== x && ["add", "xor", "or", "and"].includes(op)) return withRegister(op, to, y, x);
  if (op === "add" && to === x && y !== ZERO) return [0x9002 | (to << 7) | (y << 2)];
  const short = COMPRESSED_WITH_REGISTER.indexOf(op);
  if (short >= 0 && to === x && isNear(to) && isNear(y))
    return [0x8c01 | ((to & 7) << 7) | (short << 5) | ((y & 7) << 2)];
  const [funct3, funct7] = OPERATIONS[op];
  return halves((funct7 << 25) | (y << 20) | (x << 15) | (funct3 << 12) | (to << 7) | 0x33);
}

export function withImmediate(op: Operation, to: number, x: number, value: number): number[] {
  if (value === 0 && ["add", "xor", "or", "lsl", "lsr", "asr"].includes(op)) return move(to, x);
  if (fitsBits(value, 6)) {
    const short = COMPRESSED_WITH_IMMEDIATE.indexOf(op);
    if (op === "add" && x === ZERO) return [0x4001 | (to << 7) | sixBits(value)];
    if (to === x && (op === "add" || op === "lsl"))
      return [(op === "add" ? 1 : 2) | (to << 7) | sixBits(value)];
    if (to === x && short >= 0 && isNear(to))
      return [0x8001 | (short << 10) | ((to & 7) << 7) | sixBits(value)];
  }
  if (op === "add" && to === SP && x === SP && value % 16 === 0 && fitsBits(value, 10))
    return [0x6101 | scatter(value, [9], 12) | scatter(value, [4, 6, 8, 7, 5], 2)];
  const [funct3, funct7] = OPERATIONS[op];
  return halves((funct7 << 25) | (twelveBits(value) << 20) | (x << 15) | (funct3 << 12) | (to << 7) | 0x13);
}

export function constant(to: number, value: number): number[] {
  if (fitsBits(value, 12)) return withImmediate("add", to, ZERO, value);
  const upper = (value - lowPart(value)) >> 12;
  const lui = fitsBits(upper, 6)
    ? [0x6001 | (to << 7) | sixBits(upper)]
    : halves((upper << 12) | (to << 7) | 0x37);
  return [...lui, ...withImmediate("add", to, to, lowPart(value))];
}

/** Returns the fields of c.lw and c.sw, or undefined if they do not fit. */
function nearAccess(bytes: number, register: number, base: number, offset: number): number | undefined {
  if (bytes !== 4 || !isNear(register) || !isNear(base) || (offset & ~0x7c) !== 0) return undefined;
  return (
    scatter(offset, [5, 4, 3], 10) | ((base & 7) << 7) | scatter(offset, [2, 6], 5) | ((register & 7) << 2)
  );
}

export function load(to: number, base: number, offset: number, bytes = 4, isSigned = false): number[] {
  if (bytes === 4 && base === SP && (offset & ~0xfc) === 0)
    return [0x4002 | scatter(offset, [5], 12) | (to << 7) | scatter(offset, [4, 3, 2, 7, 6], 2)];
  const near = nearAccess(bytes, to, base, offset);
  if (near !== undefined) return [0x4000 | near];
  const funct3 = (bytes >> 1) | (bytes === 4 || isSigned ? 0 : 4);
  return halves((twelveBits(offset) << 20) | (base << 15) | (funct3 << 12) | (to << 7) | 0x03);
}

export function store(from: number, base: number, offset: number, bytes = 4): number[] {
  if (bytes === 4 && base === SP && (offset & ~0xfc) === 0)
    return [0xc002 | scatter(offset, [5, 4, 3, 2, 7, 6], 7) | (from << 2)];
  const near = nearAccess(bytes, from, base, offset);
  if (near !== undefined) return [0xc000 | near];
  const fields = ((twelveBits(offset) >> 5) << 25) | ((offset & 31) << 7);
  return halves(fields | (from << 20) | (base << 15) | ((bytes >> 1) << 12) | 0x23);
}

export const jumpTo = (register: number): number => 0x8002 | (register << 7);
export const callThrough = (register: number): number => 0x9002 | (register << 7);

function jal(link: number, distance: number): number[] {
  const fields = scatter(distance, [20, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 11], 20) | (distance & 0xff000);
  return halves(fields | (link << 7) | 0x6f);
}
const FAR = [-0xf_fff0, 0xf_fff0] as const;

/** Leaves the return address in `link`. */
export function jump(to: Label, link = ZERO): Reference {
  const long: Form = { bytes: 4, reach: FAR, encode: (distance) => jal(link, distance) };
  const short: Form = {
    bytes: 2,
    reach: [-2048, 2046],
    encode: (distance) => [
      (link === RA ? 0x2001 : 0xa001) | scatter(distance, [11, 4, 9, 8, 10, 6, 7, 3, 2, 1, 5], 2),
    ],
  };
  return { to, forms: link === ZERO || link === RA ? [short, long] : [long] };
}

export function branch(condition: keyof typeof BRANCHES, x: number, y: number, to: Label): Reference {
  const code = BRANCHES[condition];
  const plain = (funct3: number, distance: number) => {
    const fields = scatter(distance, [12, 10, 9, 8, 7, 6, 5], 25) | scatter(distance, [4, 3, 2, 1, 11], 7);
    return halves(fields | (y << 20) | (x << 15) | (funct3 << 12) | 0x63);
  };
  const forms: Form[] = [
    { bytes: 4, reach: [-4096, 4094], encode: (distance) => plain(code, distance) },
    { bytes: 8, reach: FAR, encode: (distance) => [...plain(code ^ 1, 8), ...jal(ZERO, distance - 4)] },
  ];
  if (code > BRANCHES.ne || y !== ZERO || !isNear(x)) return { to, forms };
  const fixed = 0xc001 | (code << 13) | ((x & 7) << 7);
  const encode = (distance: number) => [
    fixed | scatter(distance, [8, 4, 3], 10) | scatter(distance, [7, 6, 2, 1, 5], 2),
  ];
  return { to, forms: [{ bytes: 2, reach: [-256, 254], encode }, ...forms] };
}
