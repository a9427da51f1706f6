/**
 * The most stack and cycles that a callback takes on a Cortex-M0+, read from its machine code. Only the app's
 * own code counts: not the base's (system calls, floating point, division), interrupts, or waits for flash.
 */

import type { WasmFunction } from "../back-end/decode.ts";
import type { Label } from "../back-end/ir.ts";
import type { Routine } from "../back-end/thumb/compile.ts";
import type { Item } from "../back-end/thumb/link.ts";
import type { Trace } from "./state.ts";

/** A bound, or the functions that leave none. */
export type Bound = { readonly most: number } | { readonly most: null; readonly because: readonly string[] };
export interface Cost {
  readonly stackBytes: Bound;
  readonly cycles: Bound;
}

/** The way in from the base (back-end/thumb/stubs.ts). */
const ENTRY = { stackBytes: 24, cycles: 48 };
/** A jump around a pool of constants comes once in so many items at most. */
const ITEMS_A_POOL = 100;
/**
 * Cortex-M0+ Technical Reference Manual, table 3-1; branches in their longest form (back-end/thumb/link.ts).
 */
const CYCLES: Partial<Record<Exclude<Item, number>["is"], number>> = {
  ...{ branch: 4, "trap-if": 2, call: 4, "call-register": 3, literal: 2 },
};

export function costOf(
  routines: ReadonlyMap<Label, Routine>,
  exports: readonly WasmFunction[],
  trace: Trace,
): Cost {
  const recursions = new Set<string>();
  const loops = new Set<string>();
  const known = new Map<Routine, typeof ENTRY | undefined>();
  const visit = (routine: Routine): typeof ENTRY => {
    if (known.has(routine)) {
      if (known.get(routine) === undefined) recursions.add(`${routine.name} calls itself`);
      return known.get(routine) ?? { stackBytes: 0, cycles: 0 };
    }
    known.set(routine, undefined);
    const source = routine.label as WasmFunction;
    // Not only its own calls: the compiler puts small functions into their callers.
    const reached = new Set(trace.calls.get(source));
    for (const one of reached) for (const next of trace.calls.get(one) ?? []) reached.add(next);
    // The trace knows the app's functions, and not those that the compiler adds.
    const mayRun = (callee: WasmFunction) => callee.module !== exports[0]?.module || reached.has(callee);
    const callees = new Map(
      routine.callees
        .filter((label) => mayRun(label as WasmFunction))
        .map((label) => [label, visit(routines.get(label) as Routine)]),
    );
    const costs = [...callees.values()];
    const dearest = Math.max(0, ...costs.map(({ cycles }) => cycles));
    const { cycles, hasLoop } = longestPath(routine.items, (item) => {
      if (item.is === "call-register") return dearest;
      return item.is === "call" ? (callees.get(item.to as Label)?.cycles ?? 0) : 0;
    });
    const hasInlinedLoop = [...reached].some((one) => !routines.has(one) && trace.turns.get(one));
    const counted = hasInlinedLoop ? undefined : trace.turns.get(source);
    const turns = hasLoop ? (counted ?? Number.POSITIVE_INFINITY) : 0;
    if (!Number.isFinite(turns)) loops.add(`a loop in ${routine.name}`);
    const cost = {
      stackBytes: routine.frameBytes + Math.max(0, ...costs.map(({ stackBytes }) => stackBytes)),
      cycles: cycles * (Number.isFinite(turns) ? turns + 1 : 1),
    };
    known.set(routine, cost);
    return cost;
  };
  const costs = exports.map((one) => visit(routines.get(one) as Routine));
  const bound = (most: number, because: readonly string[]): Bound =>
    because.length === 0 ? { most } : { most: null, because };
  return {
    stackBytes: bound(ENTRY.stackBytes + Math.max(...costs.map((one) => one.stackBytes)), [...recursions]),
    cycles: bound(
      costs.reduce((sum, one) => sum + ENTRY.cycles + one.cycles, 0),
      [...recursions, ...loops],
    ),
  };
}

/** The dearest way through a function that takes no loop's jump back. Each turn costs that at most. */
function longestPath(items: readonly Item[], calleeCycles: (item: Exclude<Item, number>) => number) {
  const places = new Map<Label, number>();
  for (const [at, item] of items.entries())
    if (typeof item === "object" && item.is === "label") places.set(item.label, at);
  const longest = new Map<number, number | undefined>();
  let hasLoop = false;
  const from = (start: number): number => {
    if (longest.has(start)) {
      hasLoop ||= longest.get(start) === undefined;
      return longest.get(start) ?? 0;
    }
    longest.set(start, undefined);
    let cycles = 0;
    for (let at = start; at < items.length; at += 1) {
      const item = items[at] as Item;
      cycles += typeof item === "number" ? cyclesOf(item) : (CYCLES[item.is] ?? 0) + calleeCycles(item);
      if (typeof item === "number") continue;
      if (item.is === "gap") break;
      if (item.is === "branch")
        cycles += Math.max(from(places.get(item.to) as number), item.condition ? from(at + 1) : 0);
      else if (item.is === "label" && at > start) cycles += from(at);
      else continue;
      break;
    }
    longest.set(start, cycles);
    return cycles;
  };
  return { cycles: from(0) + 2 * Math.ceil(items.length / ITEMS_A_POOL), hasLoop };
}

function cyclesOf(halfword: number): number {
  const isPushOrPop = (halfword & 0xf600) === 0xb400;
  if (isPushOrPop) return 3 + (halfword & 0x1ff).toString(2).replaceAll("0", "").length;
  const isAccessOrReturn = halfword >= 0x4700 && halfword < 0xa000;
  return isAccessOrReturn ? 2 : 1;
}
