/** The ways between base and app, written by hand: in through an entry, and out through a trap. */

import { TRAP_KINDS, type TrapKind } from "../../../../protocols/table.ts";
import type { Label } from "../ir.ts";
import type { Pinned } from "../select.ts";
import * as thumb from "./instructions.ts";
import type { Item } from "./link.ts";

const R0 = 0b0000_0001;
const R2_AND_R3 = 0b0000_1100;
const R3_TO_R7 = 0b1111_1000;

/**
 * Entries for C, of two arguments at most. They fill r8 to r11 (select.ts); C's own wait in r4 to r7, which
 * every function preserves. After a trap the base's longjmp restores them, and the stack pointer too.
 * With `stackTop`, the app runs on a stack that begins there. The base never enters an app twice at a time.
 */
export function entryStubs(
  entries: readonly { label: Label; target: Label }[],
  pinned: Pinned,
  stackTop?: number,
): Item[] {
  const enter = {};
  const switchStack: Item[] = [
    thumb.anyRegisters("mov", 2, thumb.SP),
    { is: "literal", register: 4, value: stackTop ?? 0 },
    thumb.anyRegisters("mov", thumb.SP, 4),
    // C wants the stack at a multiple of eight.
    thumb.push(R2_AND_R3),
  ];
  const switchBack = [thumb.pop(R2_AND_R3), thumb.anyRegisters("mov", thumb.SP, 2)];
  return [
    ...entries.flatMap(({ label, target }): Item[] => [
      { is: "label", label },
      { is: "literal", register: 3, value: target },
      { is: "branch", to: enter },
    ]),
    { is: "label", label: enter },
    thumb.pushWithLr(R3_TO_R7),
    ...(stackTop === undefined ? [] : switchStack),
    ...[...pinned].flatMap(([value, { id }]): Item[] =>
      id < thumb.LOW_REGISTERS
        ? [{ is: "literal", register: id, value }]
        : [
            thumb.anyRegisters("mov", id - 4, id),
            { is: "literal", register: 2, value },
            thumb.anyRegisters("mov", id, 2),
          ],
    ),
    thumb.blx(3),
    ...[...pinned.values()]
      .filter(({ id }) => id >= thumb.LOW_REGISTERS)
      .map(({ id }) => thumb.anyRegisters("mov", id, id - 4)),
    ...(stackTop === undefined ? [] : switchBack),
    thumb.popWithPc(R3_TO_R7),
    { is: "gap" },
  ];
}

export interface TrapHandler {
  readonly kind: TrapKind;
  readonly returnOffset: number;
}

export class TrapHandlers {
  readonly #handlers = new Map<string, TrapHandler>();

  /** Returns what reports a trap of a function whose return address lies so far above sp. */
  get(kind: TrapKind, returnOffset: number): TrapHandler {
    const handler = this.#handlers.get(kind + returnOffset) ?? { kind, returnOffset };
    this.#handlers.set(kind + returnOffset, handler);
    return handler;
  }

  /** `packing` turns the return addresses of the check in r1 and its function in r2 into arguments. */
  stubs(appTrap: Label | number, packing: readonly Item[]): Item[] {
    const report = {};
    return [
      ...[...this.#handlers.values()].flatMap((handler): Item[] => [
        { is: "label", label: handler },
        thumb.accessStack("load", 2, handler.returnOffset),
        thumb.immediate("mov", 0, TRAP_KINDS.indexOf(handler.kind)),
        { is: "branch", to: report },
        { is: "gap" },
      ]),
      { is: "label", label: report },
      thumb.anyRegisters("mov", 1, thumb.LR),
      ...packing,
      { is: "call", to: appTrap, site: [] },
      { is: "gap" },
    ];
  }
}

/** How code reaches the base, and its own distant parts. */
export interface Addressing {
  readonly appTrap: Label | number;
  /** In relocatable code, a label's address is an offset from this register. */
  readonly codeRegister?: number;
}

/** Reports a trap without its place, so any branch may lead here. */
export function unlocatedTrap(label: Label, kind: TrapKind, { appTrap, codeRegister }: Addressing): Item[] {
  return [
    { is: "label", label },
    thumb.immediate("mov", 0, TRAP_KINDS.indexOf(kind)),
    ...(codeRegister === undefined
      ? [thumb.immediate("mov", 1, 0)]
      : [1, 2].map((to) => thumb.anyRegisters("mov", to, codeRegister))),
    { is: "call", to: appTrap, site: [] },
    { is: "gap" },
  ];
}

/** Jumps to a function at any distance, and changes no register. */
export function farJump(to: Label | number, { codeRegister }: Addressing): Item[] {
  return [
    thumb.pushWithLr(R0),
    { is: "literal", register: 0, value: typeof to === "number" ? to + 1 : to },
    ...(codeRegister === undefined ? [] : [thumb.anyRegisters("add", 0, codeRegister)]),
    thumb.accessStack("store", 0, 4),
    thumb.popWithPc(R0),
  ];
}
