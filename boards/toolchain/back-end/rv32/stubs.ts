/** The code that is written by hand: the entry, the report of a trap, and accesses that may be misaligned. */
import { TRAP_KINDS, type TrapKind } from "../../../../protocols/table.ts";
import type { Label } from "../ir.ts";
import { alignUp } from "../layout.ts";
import type { Subroutines, Surroundings } from "../relocatable/back-end.ts";
import { CONTEXT } from "../relocatable/context.ts";
import type { Item } from "../relocatable/link.ts";
import * as rv from "./instructions.ts";
import { A0, A1, A2, A3, arenaOf, IMPORTS, RA, SP, T0, T1, T2, T3, ZERO } from "./instructions.ts";

/** A call may change a0 to a7, and t4 to t6. */
export const CLOBBERED: readonly number[] = [10, 11, 12, 13, 14, 15, 16, 17, 29, 30, 31];

/** Makes a frame of `bytes`, and saves the registers from its top down. */
export const saveRegisters = (registers: readonly number[], bytes: number): number[] => [
  ...rv.withImmediate("add", SP, SP, -bytes),
  ...registers.flatMap((register, index) => rv.store(register, SP, bytes - 4 - 4 * index)),
];

export const restoreAndReturn = (registers: readonly number[], bytes: number): number[] => [
  ...registers.flatMap((register, index) => rv.load(register, SP, bytes - 4 - 4 * index)),
  ...rv.withImmediate("add", SP, SP, bytes),
  rv.jumpTo(RA),
];

/** Surrounds a call that has no arguments and no results. */
export function keepingRegisters(around: Surroundings, call: readonly Item[]): Item[] {
  const bytes = alignUp(4 * CLOBBERED.length, 16);
  const save = around.stub("save", () => [...saveRegisters(CLOBBERED, bytes), rv.jumpTo(RA)]);
  const restore = around.stub("restore", () => restoreAndReturn(CLOBBERED, bytes));
  return [rv.jump(save, RA), ...call, rv.jump(restore, RA)];
}

/** After a trap, the host's longjmp restores the registers that this has saved. */
export function entry(around: Surroundings): Item[] {
  const { pinned } = around;
  const arena = arenaOf(around);
  const saved = [RA, arena, IMPORTS, ...[...pinned.values()].map(({ id }) => id)];
  const bytes = alignUp(4 * saved.length, 16);
  return [
    ...saveRegisters(saved, bytes),
    ...rv.move(arena, A2),
    ...rv.load(IMPORTS, arena, CONTEXT.imports),
    ...[...pinned].flatMap(([value, { id }]) => rv.constant(id, value)),
    rv.callThrough(A3),
    ...restoreAndReturn(saved, bytes),
  ];
}

/**
 * Returns a call that reports a trap. `returnOffset` says where above sp the function has saved its return
 * address. Without it, that address is still in ra.
 */
export function trapCall(around: Surroundings, kind: TrapKind, returnOffset?: number): Item {
  const link = returnOffset === undefined ? T0 : RA;
  const stub = around.stub(`${kind} ${returnOffset}`, () => [
    ...rv.move(A1, link),
    ...(returnOffset === undefined ? rv.move(A2, RA) : rv.load(A2, SP, returnOffset)),
    ...rv.constant(A0, TRAP_KINDS.indexOf(kind)),
    rv.jump(importStub(around, "app_trap")),
  ]);
  return rv.jump(stub, link);
}

const importStub = (around: Surroundings, name: string): Label =>
  around.stub(name, () => [...rv.load(T1, IMPORTS, around.importOffset(name)), rv.jumpTo(T1)]);

export const SUBROUTINES: Subroutines = {
  nearBytes: 3600,
  shortCallBytes: 2000,
  returnFromCall: rv.jumpTo(RA),
  call: (to) => rv.jump(to, RA),
  jump: rv.jump,
  outOfBounds: (around) => [
    ...rv.constant(A0, TRAP_KINDS.indexOf("memory")),
    ...rv.load(A1, arenaOf(around), CONTEXT.code),
    ...rv.move(A2, A1),
    rv.jump(importStub(around, "app_trap")),
  ],
};

/** The stub loads t2 from the address in t1, or stores it there. It returns through t0. */
export function accessStub(
  around: Surroundings,
  op: "load" | "store",
  bytes: number,
  isSigned = false,
): Label {
  return around.stub(`${op} ${bytes} ${isSigned}`, () => {
    const bytewise = {};
    return [
      ...rv.withImmediate("and", T3, T1, bytes - 1),
      rv.branch("ne", T3, ZERO, bytewise),
      ...(op === "load" ? rv.load(T2, T1, 0, bytes, isSigned) : rv.store(T2, T1, 0, bytes)),
      rv.jumpTo(T0),
      { label: bytewise },
      ...(op === "load" ? loadBytes(bytes, isSigned) : storeBytes(bytes)),
      rv.jumpTo(T0),
    ];
  });
}

function loadBytes(bytes: number, isSigned: boolean): number[] {
  const code = rv.load(T2, T1, bytes - 1, 1, isSigned);
  for (let at = bytes - 2; at >= 0; at -= 1)
    code.push(
      ...rv.load(T3, T1, at, 1),
      ...rv.withImmediate("lsl", T2, T2, 8),
      ...rv.withRegister("add", T2, T2, T3),
    );
  return code;
}

function storeBytes(bytes: number): number[] {
  const code = rv.store(T2, T1, 0, 1);
  for (let at = 1; at < bytes; at += 1)
    code.push(...rv.withImmediate("lsr", T2, T2, 8), ...rv.store(T2, T1, at, 1));
  return code;
}
