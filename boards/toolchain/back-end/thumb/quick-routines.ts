/** Routines that tuned code calls instead of the base's, which are written for size. */
import type { Label } from "../ir.ts";
import * as thumb from "./instructions.ts";
import type { Item } from "./link.ts";

/** RP2040 datasheet, 2.3.1.5. The offsets count from the start of the SIO block, which is 0xd0 << 24. */
const DIVIDER = { unsigned: 0x60, signed: 0x68, quotient: 0x70, remainder: 0x74 };
const R3_TO_R6 = 0b0111_1000;
const R4_TO_R6 = 0b0111_0000;

/** Returns undefined for a function that has no quicker routine. `original` is its address in the base. */
export function quickRoutine(name: string, original: number, hasDivider: boolean): Item[] | undefined {
  if (name === "memmove") return moveWords(original);
  if (hasDivider && name === "__aeabi_uidivmod") return divide(DIVIDER.unsigned);
  return hasDivider && name === "__aeabi_idivmod" ? divide(DIVIDER.signed) : undefined;
}

/** Like the base's division, this relies on interrupts leaving the divider alone. */
function divide(dividend: number): Item[] {
  return [
    thumb.immediate("mov", 2, 0xd0),
    thumb.shift("lsl", 2, 2, 24),
    thumb.accessAt("store", 4, 0, 2, dividend),
    thumb.accessAt("store", 4, 1, 2, dividend + 4),
    // Four branches to the next instruction take the divider's eight cycles.
    ...new Array<number>(4).fill(thumb.branch(-2)),
    thumb.accessAt("load", 4, 1, 2, DIVIDER.remainder),
    thumb.accessAt("load", 4, 0, 2, DIVIDER.quotient),
    thumb.bx(thumb.LR),
    { is: "gap" },
  ];
}

/** Copies 16 bytes at a time between aligned ranges, unless the target begins inside the source. */
function moveWords(memmove: number): Item[] {
  const [loop, test, rest, done] = [{}, {}, {}, {}];
  const at = (label: Label): Item => ({ is: "label", label });
  return [
    thumb.pushWithLr(R4_TO_R6),
    thumb.anyRegisters("mov", 3, 0),
    thumb.twoRegisters("or", 3, 1),
    thumb.shift("lsl", 3, 3, 30),
    { is: "branch", condition: "ne", to: rest },
    thumb.sum("sub", 3, 0, 1),
    thumb.twoRegisters("cmp", 3, 2),
    { is: "branch", condition: "lo", to: rest },
    { is: "branch", to: test },
    at(loop),
    thumb.accessMany("load", 1, R3_TO_R6),
    thumb.accessMany("store", 0, R3_TO_R6),
    at(test),
    thumb.immediate("sub", 2, 16),
    { is: "branch", condition: "hs", to: loop },
    thumb.immediate("add", 2, 16),
    { is: "branch", condition: "eq", to: done },
    at(rest),
    { is: "call", to: memmove, site: [] },
    at(done),
    thumb.popWithPc(R4_TO_R6),
    { is: "gap" },
  ];
}
