/**
 * Compiles WebAssembly to machine code that runs at any address, with its constants and its RAM at any other.
 * The same input gives the same bytes.
 */

import { decode } from "../decode.ts";
import type { Label, Site } from "../ir.ts";
import { CONTEXT_BYTES, Layout } from "../layout.ts";
import type { Program } from "../lower.ts";
import { pinConstants } from "../select.ts";
import { compiledExports, isShort } from "../short/request.ts";
import { stepFunction, TIMED_CONTEXT_BYTES, TIMED_MARK } from "../time-steps.ts";
import { planOf } from "../tuning/plan.ts";
import { fitsWindow, HEADER_BYTES } from "../tuning/window.ts";
import {
  allocateUnit,
  INSTANTIATE,
  importOf,
  lowerReached,
  type PlacedFunction,
  placesOf,
  sizesOf,
  type Unit,
  withConstants,
} from "../units.ts";
import type { Assembled, AssemblingBackEnd, BackEnd, Hosting, Surroundings } from "./back-end.ts";
import { encodeBlocks } from "./blocks.ts";
import { hoistInvariants, joinSignedLoads, sinkIntoArms } from "./improve.ts";
import { type Item, link } from "./link.ts";
import { encodePieces, fixed, type Piece } from "./pieces.ts";
import { shorten } from "./shorten.ts";

/** What places the code in a slot adds its entries and a table of imports. */
const SPARE_BYTES = 1024;

export interface RelocatableOptions {
  readonly wasm: Uint8Array<ArrayBuffer>;
  /** The compiled firmware/wasm-runtime/runtime.ts. */
  readonly runtime: Uint8Array<ArrayBuffer>;
  readonly arenaBytes: number;
  /** The size of the slot. Tuned code spends flash on speed only if this is known, and it still fits. */
  readonly bytesMax?: number | undefined;
  /** Only our own boards know how much RAM is left to the app, which can then have a window. */
  readonly freeRamBytes?: number | undefined;
  /** The code checks its time budget, as that of a component's app must. */
  readonly checksTime?: boolean | undefined;
  /** The names in the host's table of imports, in their order. */
  readonly imports: readonly string[];
  readonly names: readonly string[];
  readonly locate: Program["locate"];
}

export interface RelocatableCode {
  /** The constants, followed by the code, which begins with the back end's entry. */
  readonly bytes: Uint8Array;
  readonly isShortened: boolean;
  readonly constantBytes: number;
  /** The arena is at the end of this RAM. */
  readonly ramBytes: number;
  /** The host's table must have at least so many entries. */
  readonly importCount: number;
  readonly pinned: Surroundings["pinned"];
  /** Adding the code's address to one of these gives a function pointer. */
  readonly exports: ReadonlyMap<string, number>;
  /** The key is the offset of a return address in the code. */
  readonly sites: ReadonlyMap<number, Site>;
  readonly sizes: readonly { readonly name: string; readonly bytes: number }[];
  /** Their addresses are offsets in the code. */
  readonly functions: readonly PlacedFunction[];
}

export function compileRelocatable(
  backEnd: BackEnd | AssemblingBackEnd,
  options: RelocatableOptions,
): RelocatableCode {
  const module = decode(options.wasm);
  const isShortened = isShort(module);
  const target = isShortened ? { ...backEnd, ...backEnd.whenShortened } : backEnd;
  const layout = new Layout(module, {
    flashAddress: 0,
    contextBytes: options.checksTime ? TIMED_CONTEXT_BYTES : CONTEXT_BYTES,
    // A window begins before the arena, and must not reach the context.
    gapBytes: options.freeRamBytes === undefined ? 0 : HEADER_BYTES,
    arenaBytes: options.arenaBytes,
  });
  if (options.checksTime) layout.addConstants(TIMED_MARK);
  const runtime = decode(options.runtime);
  const plan = planOf(module, options.bytesMax === undefined);
  const hasWindow =
    plan !== undefined && fitsWindow(layout.arena, { ...layout.ram, bytes: options.freeRamBytes ?? 0 });
  const program = {
    target,
    isShortened,
    runtime,
    step: options.checksTime ? stepFunction(runtime) : undefined,
    layout,
    plan,
    hasWindow,
    locate: options.locate,
  };
  const units = lowerReached(program, compiledExports(module), options.names);
  const imports = new Map(options.imports.map((name, index) => [name, index]));
  let importCount = 0;
  const hosting: Hosting = {
    isShortened,
    importOffset: (name) => {
      const index = importOf(imports, name);
      importCount = Math.max(importCount, index + 1);
      return 4 * index;
    },
  };
  const { halfwords, offsetOf, sites, pinned } =
    "assemble" in target ? target.assemble(units, hosting) : assemble(target, units, hosting);
  if (plan && layout.constants.length + 2 * halfwords.length > (options.bytesMax ?? Infinity) - SPARE_BYTES)
    return compileRelocatable(backEnd, { ...options, bytesMax: undefined });
  const pointerOf = (label: Label) => offsetOf(label) + target.pointerTag;
  const exports: [string, Label][] = [...compiledExports(module), [INSTANTIATE, layout]];
  return {
    bytes: withConstants(layout, units, halfwords, pointerOf),
    isShortened,
    constantBytes: layout.constants.length,
    ramBytes: layout.ram.bytes,
    importCount,
    pinned,
    exports: new Map(exports.map(([name, label]) => [name, pointerOf(label)])),
    sites,
    sizes: sizesOf(layout, units, offsetOf),
    functions: placesOf(units, offsetOf),
  };
}

/** This code never reads itself. */
function assemble(target: BackEnd, units: readonly Unit[], hosting: Hosting): Assembled {
  const stubs = new Map<string, Item[]>();
  const around: Surroundings = {
    ...hosting,
    pinned: pinConstants(units.flatMap(limitsOf), target.limitRegisters),
    stub: (key, write) => {
      const items = stubs.get(key) ?? write();
      stubs.set(key, items);
      return items;
    },
  };
  const functions = units.map((unit): Piece[] => {
    joinSignedLoads(unit.code);
    sinkIntoArms(unit.code);
    hoistInvariants(unit.code);
    target.prepare(unit.code);
    const { frame, neededBytes } = allocateUnit(unit, target, around.pinned);
    const encoder = target.encoder(frame, around);
    return [
      fixed({ label: unit.label }, ...encoder.prologue(neededBytes, unit.site)),
      ...(around.isShortened
        ? encodePieces(unit.code, encoder)
        : [{ items: encodeBlocks(unit.code, encoder), isMovable: false }]),
      { ...fixed({ label: unit }), endsFunction: true },
    ];
  });
  const code = around.isShortened
    ? shorten(functions, target.subroutines, around)
    : functions.flat().flatMap(({ items }) => items);
  const linked = link([
    ...target.entry(around),
    ...[...stubs.values()].flatMap((items) => [{ label: items }, ...items]),
    ...code,
  ]);
  return { ...linked, pinned: around.pinned };
}

function limitsOf({ code }: Unit): number[] {
  return code
    .instructions()
    .flatMap((one) => (one.op === "check" && one.kind === "memory" ? one.uses : []))
    .filter((use) => typeof use === "number");
}
