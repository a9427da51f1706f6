/**
 * The code that is written by hand: the entry, calls of the host, and accesses that may be misaligned. The
 * host owns the HardFault handler, so no access may fault.
 */
import type { Label } from "../ir.ts";
import { CONTEXT } from "../relocatable/context.ts";
import type { Pinned } from "../select.ts";
import type { IndexedAccess, Surroundings } from "../thumb/encode.ts";
import * as thumb from "../thumb/instructions.ts";
import type { Item } from "../thumb/link.ts";
import { TrapHandlers } from "../thumb/stubs.ts";
import { log2 } from "../words.ts";

/** These registers hold the addresses of the arena and of the code throughout the program. */
export const ARENA = 7;
export const CODE = 11;

const R0 = 0b0000_0001;
const R0_TO_R2 = 0b0000_0111;
const R3_TO_R7 = 0b1111_1000;
const R4_TO_R7 = 0b1111_0000;
const HIGH_REGISTERS = [8, 9, 10, 11];
const IMMEDIATE_MAX = 255;
const WORD_OFFSET_MAX = 124;

/** After a trap, the host's longjmp restores the registers that this has saved. */
export function entry(pinned: Pinned): Item[] {
  return [
    thumb.pushWithLr(R3_TO_R7),
    ...HIGH_REGISTERS.map((high) => move(high - 4, high)),
    thumb.push(R4_TO_R7),
    move(ARENA, 2),
    ...loadContext(2, "code"),
    move(CODE, 2),
    ...[...pinned].flatMap(([value, { id }]): Item[] => [{ is: "literal", register: 2, value }, move(id, 2)]),
    thumb.blx(3),
    thumb.pop(R4_TO_R7),
    ...HIGH_REGISTERS.map((high) => move(high, high - 4)),
    thumb.popWithPc(R3_TO_R7),
    { is: "gap" },
  ];
}

/** Returns code that sets r0 to the address that lies `bytes` above the stack's limit. */
export function stackFloor(bytes: number): Item[] {
  return [...loadContext(0, "stackLimit"), ...addToR0(bytes)];
}

/** Writes each stub once, when a function first asks for it. */
export class Stubs implements Surroundings {
  readonly pinned: Pinned;
  readonly trapHandlers = new TrapHandlers();
  readonly #importOffset: (name: string) => number;
  readonly #stubs = new Map<string, Item[]>();

  constructor(pinned: Pinned, importOffset: (name: string) => number) {
    this.pinned = pinned;
    this.#importOffset = importOffset;
  }

  /** No low register is free during a call, so the function's address passes through the stack. */
  baseAddress(name: string): Label {
    const offset = this.#importOffset(name);
    const near = Math.min(offset, WORD_OFFSET_MAX);
    return this.#stub(name, () => [
      thumb.pushWithLr(R0),
      ...loadContext(0, "imports"),
      ...addToR0(offset - near),
      thumb.accessAt("load", 4, 0, 0, near),
      thumb.accessStack("store", 0, 4),
      thumb.popWithPc(R0),
    ]);
  }

  accessStub({ op, bytes, register, index }: IndexedAccess): Label {
    const misaligned = {};
    const testInto = (to: number): number => thumb.shift("lsl", to, index, 32 - log2(bytes));
    return this.#stub(`${op} ${bytes} ${register} ${index}`, () => [
      ...(op === "load" && register !== index
        ? [testInto(register)]
        : [move(thumb.IP, index), testInto(index), move(index, thumb.IP)]),
      { is: "branch", condition: "ne", to: misaligned },
      thumb.accessIndexed(op, bytes, register, ARENA, index),
      thumb.bx(thumb.LR),
      { is: "label", label: misaligned },
      move(thumb.IP, index),
      thumb.pushWithLr(1 << register),
      { is: "call", to: this.#stub(`${op} ${bytes}`, () => copyBytes(op, bytes)), site: [] },
      thumb.popWithPc(1 << register),
    ]);
  }

  /** Returns all stubs that functions have asked for. */
  written(appTrap: Label): Item[][] {
    const labelled = (items: Item[]): Item[] => [{ is: "label", label: items }, ...items, { is: "gap" }];
    return [this.trapHandlers.stubs(appTrap, []), ...[...this.#stubs.values()].map(labelled)];
  }

  #stub(key: string, write: () => Item[]): Label {
    const items = this.#stubs.get(key) ?? write();
    this.#stubs.set(key, items);
    return items;
  }
}

/** Copies between the arena at the index in ip, and the word on top of the caller's stack. */
function copyBytes(op: IndexedAccess["op"], bytes: number): Item[] {
  const pushedBytes = 16;
  const copyByte = (at: number): number[] =>
    op === "load"
      ? [thumb.accessAt("load", 1, 2, 0, at), thumb.accessAt("store", 1, 2, 1, pushedBytes + at)]
      : [thumb.accessAt("load", 1, 2, 1, pushedBytes + at), thumb.accessAt("store", 1, 2, 0, at)];
  const clearWord = [thumb.immediate("mov", 2, 0), thumb.accessStack("store", 2, pushedBytes)];
  return [
    thumb.pushWithLr(R0_TO_R2),
    move(0, thumb.IP),
    thumb.sum("add", 0, 0, ARENA),
    move(1, thumb.SP),
    ...(op === "load" && bytes < 4 ? clearWord : []),
    ...Array.from({ length: bytes }, (_, at) => copyByte(at)).flat(),
    thumb.popWithPc(R0_TO_R2),
  ];
}

function loadContext(to: number, part: keyof typeof CONTEXT): number[] {
  return [move(to, ARENA), thumb.immediate("sub", to, -CONTEXT[part]), thumb.accessAt("load", 4, to, to, 0)];
}

function addToR0(value: number): number[] {
  const step = Math.min(value, IMMEDIATE_MAX);
  return value === 0 ? [] : [thumb.immediate("add", 0, step), ...addToR0(value - step)];
}

function move(to: number, from: number): number {
  return thumb.anyRegisters("mov", to, from);
}
