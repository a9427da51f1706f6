/** Takes the functions of a module through the passes that all processors share. */
import { TardigradeError } from "../../../protocols/error.ts";
import { allocate } from "./allocate.ts";
import type { WasmFunction } from "./decode.ts";
import { shortenJumps, simplify } from "./flow.ts";
import type { Code, Label, Register, Site } from "./ir.ts";
import type { Layout } from "./layout.ts";
import { lower, lowerInstantiate, type Program } from "./lower.ts";
import { type Pinned, select } from "./select.ts";
import { tidyBlocks } from "./short/blocks.ts";
import type { Frame, Target } from "./target.ts";
import { lowerStep, stepAtEntry, stepInLoops } from "./time-steps.ts";
import { placeRareBlocks } from "./tuning/rare-blocks.ts";
import { threadJumps } from "./tuning/threading.ts";

/** The base leaves a call into the app more stack than this; whatever may need more asks first. */
export const UNCHECKED_STACK_BYTES_MAX = 256;
/** Name of the function that sets memory and globals, among the exports. */
export const INSTANTIATE = "(instantiate)";

/** A function on its way through the passes. The unit itself is the label of its end. */
export interface Unit {
  readonly label: Label;
  readonly name: string;
  readonly site: Site;
  readonly code: Code;
  readonly callees: Unit[];
  /** A cycle of calls closes here. Each cycle has such a function. */
  isReentered: boolean;
  /** Stack that a call of it takes before anybody has asked. */
  uncheckedBytes: number;
  /** The registers that it writes. Short code notes them, so that callers can keep values in the others. */
  changed?: ReadonlySet<Register>;
}

/**
 * What the exports reach, callees first. The order owes nothing to the module's own, which depends on the
 * paths of its sources.
 */
export function lowerReached(
  program: Program,
  exports: ReadonlyMap<string, WasmFunction>,
  names: readonly string[],
): Unit[] {
  const begun = new Map<Label, Unit>();
  const finished = new Set<Unit>();
  const { step } = program;
  const add = (label: Label, name: string, site: Site, code: Code, isApps = false): Unit => {
    const unit: Unit = {
      label,
      name,
      site,
      code,
      callees: [],
      isReentered: false,
      uncheckedBytes: program.target.pushedBytesMax,
    };
    begun.set(label, unit);
    simplify(code);
    if (step && isApps) stepInLoops(code, step);
    for (const one of code.instructions()) {
      if (one.op !== "call" || one.callee.kind === "base") continue;
      unit.callees.push(
        ...(one.callee.kind === "own" ? [one.callee.function] : one.callee.candidates).map(visit),
      );
    }
    if (step && unit.isReentered) {
      stepAtEntry(code, step, site);
      unit.callees.push(visit(step));
    }
    finished.add(unit);
    return unit;
  };
  const visit = (one: WasmFunction): Unit => {
    const known = begun.get(one);
    if (known !== undefined) {
      known.isReentered ||= !finished.has(known);
      return known;
    }
    if (one === step) return add(one, "runtime/step", [], lowerStep(program.target, program.isShortened));
    const code = lower(program, one);
    if (one.module !== program.runtime)
      return add(
        one,
        names[one.index] ?? `function ${one.index}`,
        program.locate(one.index, one.body[0]?.at ?? 0),
        code,
        true,
      );
    const [name = one.index] = [...one.module.exports].find(([, exported]) => exported === one) ?? [];
    return add(one, `runtime/${name}`, [], code);
  };
  add(program.layout, INSTANTIATE, [], lowerInstantiate(program));
  for (const one of exports.values()) visit(one);
  return [...finished];
}

export interface Allocated {
  readonly frame: Frame;
  /** The stack that must be free when the function is called, or 0 if it need not check. */
  readonly neededBytes: number;
}

/** Selects instructions and allocates registers. Call it in the order that `lowerReached` returns. */
export function allocateUnit(unit: Unit, target: Target, pinned: Pinned): Allocated {
  const { code } = unit;
  if (code.isTuned) threadJumps(code);
  const frame = (code.isShortened ? allocateForSize : allocateForSpeed)(unit, target, pinned);
  const reach = frame.bytes + 4 * code.incoming.size;
  if (reach > target.frameBytesMax)
    throw new TardigradeError(
      "BUILD_SIZE",
      `${unit.name} holds ${reach} bytes of variables at once, and a function may hold ${target.frameBytesMax}. Keep some in a StaticArray.`,
    );
  const keeps = code.instructions().some((one) => one.op === "call" && one.keepsRegisters);
  const below =
    (keeps ? (target.keptBytes ?? 0) : 0) +
    unit.callees.reduce((most, callee) => Math.max(most, callee.uncheckedBytes), 0);
  const asks = unit.isReentered || frame.bytes + below > UNCHECKED_STACK_BYTES_MAX;
  if (!asks) unit.uncheckedBytes = frame.bytes + below;
  return { frame, neededBytes: asks ? frame.bytes + below : 0 };
}

function allocateForSpeed({ code }: Unit, target: Target, pinned: Pinned): Frame {
  select(code, target, pinned);
  const frame = allocate(code, target);
  shortenJumps(code);
  if (code.isTuned) placeRareBlocks(code, target.branchReach);
  return frame;
}

function allocateForSize(unit: Unit, target: Target, pinned: Pinned): Frame {
  const { code } = unit;
  const changedBy = new Map(unit.callees.map(({ label, changed }) => [label, changed]));
  for (const one of code.instructions())
    if (one.op === "call" && one.callee.kind === "own") one.changed = changedBy.get(one.callee.function);
  // An instruction takes the same flash however often it runs.
  for (const block of code.blocks) {
    block.loop = undefined;
    block.isRare = false;
  }
  select(code, target, pinned);
  const frame = allocate(code, target);
  tidyBlocks(code);
  unit.changed = new Set(code.instructions().flatMap(({ op, defs }) => (op === "parameters" ? [] : defs)));
  return frame;
}

/** Returns where the base has a function. Throws BUILD_IMPORT. */
export function importOf(base: ReadonlyMap<string, number>, name: string): number {
  const place = base.get(name);
  if (place !== undefined) return place;
  throw new TardigradeError(
    "BUILD_IMPORT",
    `The app imports ${name}, which no device has. Use what "tardigrade/firmware" exports.`,
  );
}

/** Returns the layout's constants, with its tables of functions filled in, followed by the code. */
export function withConstants(
  layout: Layout,
  units: readonly Unit[],
  halfwords: readonly number[],
  pointerOf: (entry: Label) => number,
): Uint8Array {
  const { constants, flashAddress } = layout;
  const bytes = new Uint8Array(constants.length + 2 * halfwords.length);
  const view = new DataView(bytes.buffer);
  bytes.set(constants);
  for (const [index, halfword] of halfwords.entries())
    view.setUint16(constants.length + 2 * index, halfword, true);
  // A table whose call was dead code names functions that were not compiled.
  const compiled = new Set(units.map(({ label }) => label));
  for (const table of layout.tables.values())
    for (const [index, entry] of table.entries.entries())
      if (entry && compiled.has(entry))
        view.setUint32(table.address - flashAddress + 4 * index, pointerOf(entry), true);
  return bytes;
}

/** The code of a function lies from `address` to just before `end`. */
export interface PlacedFunction extends Pick<Unit, "name" | "site"> {
  readonly address: number;
  readonly end: number;
  /** The addresses at which its blocks begin, each with the innermost loop that the block is in. */
  readonly loops: readonly (readonly [address: number, site: Site | undefined])[];
}

export function placesOf(
  units: readonly (Pick<Unit, "name" | "site" | "label"> & Partial<Pick<Unit, "code">>)[],
  addressOf: (label: Label) => number,
): PlacedFunction[] {
  return units.map((unit) => {
    const blocks = unit.code?.blocks ?? [];
    const sites = new Map(blocks.flatMap(({ loop, site }) => (loop && site?.length ? [[loop, site]] : [])));
    return {
      name: unit.name,
      site: unit.site,
      address: addressOf(unit.label),
      end: addressOf(unit),
      // Shortened code may have lost a block's label.
      loops: blocks.flatMap((block) =>
        addressOf(block) === undefined
          ? []
          : [[addressOf(block), block.loop && sites.get(block.loop)] as const],
      ),
    };
  });
}

export function sizesOf(
  layout: Layout,
  units: readonly Unit[],
  addressOf: (label: Label) => number,
): { readonly name: string; readonly bytes: number }[] {
  return [
    { name: "(initial memory, tables)", bytes: layout.constants.length },
    ...units.map((unit) => ({ name: unit.name, bytes: addressOf(unit) - addressOf(unit.label) })),
  ];
}
