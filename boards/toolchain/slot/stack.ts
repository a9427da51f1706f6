/** Reads the stack that each function of an app uses on a Pico from its machine code. */

import type { NativeDefinition } from "../../definitions/definition.ts";
import type { Module } from "../back-end/decode.ts";
import type { Label } from "../back-end/ir.ts";
import type { Routine } from "../back-end/thumb/compile.ts";
import { SPARE_STACK_SECTION } from "../back-end/tuning/hints.ts";
import type { StackUse } from "../watched/form.ts";
import { spareStackOf } from "./slot.ts";

/** What the Pico's base holds while it calls into the app: about 240 bytes were measured, plus a margin. */
const BASE_STACK_BYTES = 336;
/** The entry into a spare stack keeps the base's stack pointer there. */
const SWITCH_BYTES = 8;

/** Returns the bytes of stack that every callback of an app can count on. */
export function appStackBytes({ stackBytes, stackReserveBytes }: NativeDefinition): number {
  return stackBytes - stackReserveBytes - BASE_STACK_BYTES;
}

export interface Frames {
  readonly functions: StackUse["functions"];
  /** The stack that the longest chain of calls takes. A recursion counts once. */
  readonly deepestBytes: number;
  readonly asksForSpareStack: boolean;
}

export function framesOf(module: Module, routines: ReadonlyMap<Label, Routine>): Frames {
  const depths = new Map<Label, number>();
  const depthOf = (label: Label): number => {
    const routine = routines.get(label);
    if (routine !== undefined && !depths.has(label)) {
      depths.set(label, 0);
      depths.set(label, routine.frameBytes + Math.max(0, ...routine.callees.map(depthOf)));
    }
    return depths.get(label) ?? 0;
  };
  const functions = module.functions.flatMap((one) => {
    const { frameBytes, neededBytes = 0 } = routines.get(one) ?? {};
    return frameBytes === undefined ? [] : [[one.index, { frameBytes, neededBytes }] as const];
  });
  return {
    functions: new Map(functions),
    deepestBytes: Math.max(...[...routines.keys()].map(depthOf)),
    asksForSpareStack: module.customSections.has(SPARE_STACK_SECTION),
  };
}

export function stackUseOn(pico: NativeDefinition, { functions, asksForSpareStack }: Frames): StackUse {
  const spare = asksForSpareStack ? spareStackOf(pico) : undefined;
  return { freeBytes: spare ? spare.top - spare.limit - SWITCH_BYTES : appStackBytes(pico), functions };
}
