/**
 * WebAssembly to machine code for a Cortex-M0+, with nothing but Node. The same input gives the same bytes.
 *
 *   decode ─► lower ─► flow ─► select ─► allocate ─► encode ─► link
 *   bytes     words in dead code Thumb's   r0 to r7,   halfwords pools,
 *   to trees  registers  goes    operands  the frame             branches
 */

import { decode, type Module } from "../decode.ts";
import type { Label, Site } from "../ir.ts";
import { Layout } from "../layout.ts";
import type { Program } from "../lower.ts";
import type { Arena } from "../memory.ts";
import { hoistInvariants, sinkIntoArms } from "../relocatable/improve.ts";
import type { Pinned } from "../select.ts";
import { compiledExports, isShort } from "../short/request.ts";
import type { Target } from "../target.ts";
import { SPARE_STACK_SECTION } from "../tuning/hints.ts";
import { planOf } from "../tuning/plan.ts";
import { fitsWindow } from "../tuning/window.ts";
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
import { encode, type StackCheck, type Surroundings } from "./encode.ts";
import { type Item, type Linked, link } from "./link.ts";
import { quickRoutine } from "./quick-routines.ts";
import { pinHighRegisters, pinWithGlobals } from "./select.ts";
import { shorten } from "./shorten.ts";
import { entryStubs, TrapHandlers } from "./stubs.ts";
import { SHORT_THUMB, THUMB } from "./target.ts";
import { isLargeSlot, packTrapWord } from "./trap-word.ts";

export interface ThumbOptions {
  readonly wasm: Uint8Array<ArrayBuffer>;
  /** `wasm` decoded, from one who wants to find its functions among the routines. */
  readonly module?: Module | undefined;
  /** firmware/wasm-runtime/runtime.ts, compiled. */
  readonly runtime: Uint8Array<ArrayBuffer>;
  readonly flashAddress: number;
  /** Code that would be larger than this is made smaller, at the cost of speed (shorten.ts). */
  readonly bytesMax?: number;
  readonly ramAddress: number;
  /** From `ramAddress` on, the board uses so many bytes for nothing but the app. */
  readonly freeRamBytes?: number;
  /** The chip has the divider of the RP2040. */
  readonly hasDivider?: boolean;
  readonly arenaBytes: number;
  /** The lowest address of the stack that the app may use. */
  readonly stackLimit: number;
  /** RAM that nothing else uses. A module that asks for it has its stack there, and not on the base's. */
  readonly spareStack?: SpareStack | undefined;
  /** Addresses of the base's functions. */
  readonly base: ReadonlyMap<string, number>;
  /** Exports that C calls. */
  readonly entries: readonly string[];
  readonly names: readonly string[];
  readonly locate: Program["locate"];
}

export interface SpareStack {
  readonly top: number;
  /** Below this lies the reserve for calls into the base and for interrupts. */
  readonly limit: number;
}

export interface MachineCode {
  readonly bytes: Uint8Array;
  readonly isShortened: boolean;
  /** The code has lost its inlining and its routines for doubles, so that it fits `bytesMax`. */
  readonly savesFlash?: boolean;
  readonly arena: Arena;
  readonly ram: Arena;
  /** Function pointers for C, in the order asked for. */
  readonly entries: readonly number[];
  /** Addresses of the exports themselves, which count on `pinned`. */
  readonly exports: ReadonlyMap<string, number>;
  readonly pinned: Pinned;
  /** By return address. */
  readonly sites: ReadonlyMap<number, Site>;
  readonly sizes: readonly { readonly name: string; readonly bytes: number }[];
  readonly functions: readonly PlacedFunction[];
  readonly routines: ReadonlyMap<Label, Routine>;
}

/** A compiled function, before it is linked. */
export interface Routine {
  readonly label: Label;
  readonly name: string;
  readonly frameBytes: number;
  /** The stack that must be free when it is called, or 0 if it does not check. */
  readonly neededBytes: number;
  readonly items: readonly Item[];
  readonly callees: readonly Label[];
}

export function compileThumb(options: ThumbOptions, savesFlash = false): MachineCode {
  const module = options.module ?? decode(options.wasm);
  const layout = new Layout(module, options);
  const isAsked = isShort(module);
  const target = isAsked ? SHORT_THUMB : THUMB;
  const plan = planOf(module, savesFlash);
  const freeRam = { address: options.ramAddress, bytes: options.freeRamBytes ?? 0 };
  const hasWindow = plan !== undefined && fitsWindow(layout.arena, freeRam);
  const program = {
    target,
    isShortened: isAsked,
    runtime: decode(options.runtime),
    layout,
    plan,
    hasWindow,
    locate: options.locate,
  };
  const units = lowerReached(program, compiledExports(module), options.names);
  const exports = new Map<string, Label>([...compiledExports(module), [INSTANTIATE, layout]]);
  const codes = units.map(({ code }) => code);
  const pinned = isAsked ? pinWithGlobals(codes, layout.ram.address) : pinHighRegisters(codes);
  const quick = new Map<string, Item[]>();
  const around: Surroundings = {
    pinned,
    baseAddress: (name) => {
      const address = importOf(options.base, name);
      const routine = quick.get(name) ?? (plan && quickRoutine(name, address, options.hasDivider ?? false));
      if (routine !== undefined) quick.set(name, routine);
      return routine ?? address;
    },
    trapHandlers: new TrapHandlers(),
  };
  const entries = options.entries.map((name) => ({ label: {}, target: exports.get(name) as Label }));
  const stack = module.customSections.has(SPARE_STACK_SECTION) ? options.spareStack : undefined;
  const stackLimit = stack?.limit ?? options.stackLimit;
  const routines = units.map((unit) => routineOf(unit, target, around, (bytes) => stackLimit + bytes));
  const { constants, arena, ram } = layout;
  const appTrap = importOf(options.base, "app_trap");
  const stubs = [
    ...around.trapHandlers.stubs(appTrap, packTrapWord(isLargeSlot(options.bytesMax))),
    ...entryStubs(entries, pinned, stack?.top),
  ];
  const quickOnes = [...quick].map(([name, routine]) => ({ name, site: [], label: routine }));
  for (const one of quickOnes)
    stubs.push({ is: "label", label: one.label }, ...one.label, { is: "label", label: one });
  const linked = (items: readonly Item[]): Linked =>
    link([...stubs, ...items], options.flashAddress + constants.length);
  const fast = linked(routines.flatMap(({ items }) => items));
  const isShortened =
    isAsked || constants.length + 2 * fast.halfwords.length > (options.bytesMax ?? Number.POSITIVE_INFINITY);
  if (isShortened && plan !== undefined && !savesFlash && !isAsked) return compileThumb(options, true);
  const { halfwords, addressOf, sites } = isShortened ? shorten(routines, { appTrap, link: linked }) : fast;
  const bytes = withConstants(layout, units, halfwords, (entry) => addressOf(entry) + 1);
  return {
    bytes,
    isShortened,
    savesFlash,
    arena,
    ram,
    pinned,
    sites,
    routines: new Map(routines.map((routine) => [routine.label, routine])),
    entries: entries.map(({ label }) => addressOf(label) + 1),
    exports: new Map([...exports].map(([name, label]) => [name, addressOf(label)])),
    sizes: sizesOf(layout, units, addressOf),
    functions: placesOf([...quickOnes, ...units], addressOf),
  };
}

/** `floorOf` gives the address that lies so many bytes above the stack's limit. */
export function routineOf(
  unit: Unit,
  target: Target,
  around: Surroundings,
  floorOf: (bytes: number) => StackCheck["floor"],
): Routine {
  const { code, site } = unit;
  if (code.isTuned) {
    sinkIntoArms(code);
    hoistInvariants(code);
  }
  const { frame, neededBytes } = allocateUnit(unit, target, around.pinned);
  const pushedBytes = frame.bytes - frame.localBytes;
  const check = neededBytes > 0 ? { floor: floorOf(neededBytes - pushedBytes), site } : undefined;
  const items: Item[] = [
    { is: "label", label: unit.label },
    ...encode(code, frame, around, check),
    { is: "label", label: unit },
  ];
  const callees = unit.callees.map(({ label }) => label);
  return { label: unit.label, name: unit.name, frameBytes: frame.bytes, neededBytes, items, callees };
}
