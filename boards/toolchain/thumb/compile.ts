/**
 * WebAssembly to machine code for a Cortex-M0+, with nothing but Node. The same input gives the same bytes.
 *
 *   decode ─► lower ─► flow ─► select ─► allocate ─► encode ─► link
 *   bytes     words in dead code Thumb's   r0 to r7,   halfwords pools,
 *   to trees  registers  goes    operands  the frame             branches
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { allocate } from "./allocate.ts";
import { decode, type Module, type WasmFunction } from "./decode.ts";
import { encode, type Surroundings } from "./encode.ts";
import { shortenJumps, simplify } from "./flow.ts";
import { REACH_BYTES } from "./instructions.ts";
import type { Code, Site } from "./ir.ts";
import { Layout } from "./layout.ts";
import { type Item, type Label, link } from "./link.ts";
import { lower, lowerInstantiate, type Program } from "./lower.ts";
import type { Arena } from "./memory.ts";
import { type Pinned, pinConstants, select } from "./select.ts";
import { entryStubs, type TrapHandler, trapStubs } from "./stubs.ts";

/** The base leaves a call into the app more stack than this; whatever may need more asks first. */
const UNCHECKED_STACK_BYTES_MAX = 256;
/** What a function pushes before it can ask: r3 to r7 and lr. */
const PUSHED_BYTES_MAX = 24;
/** Name of the function that sets memory and globals, among the exports. */
export const INSTANTIATE = "(instantiate)";

export interface ThumbOptions {
  readonly wasm: Uint8Array<ArrayBuffer>;
  /** `wasm` decoded, from one who wants to find its functions among the routines. */
  readonly module?: Module | undefined;
  /** firmware/port/cortex-m0plus/runtime.ts, compiled. */
  readonly runtime: Uint8Array<ArrayBuffer>;
  readonly flashAddress: number;
  readonly ramAddress: number;
  readonly arenaBytes: number;
  /** The lowest address of the stack that the app may use. */
  readonly stackLimit: number;
  /** Addresses of the base's functions. */
  readonly base: ReadonlyMap<string, number>;
  /** Exports that C calls. */
  readonly entries: readonly string[];
  readonly names: readonly string[];
  readonly locate: Program["locate"];
}

export interface MachineCode {
  readonly bytes: Uint8Array;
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

interface Unit {
  readonly label: Label;
  readonly name: string;
  readonly site: Site;
  readonly code: Code;
  readonly callees: Unit[];
  /** A cycle of calls closes here. Each cycle has such a function. */
  isReentered: boolean;
  /** Stack that a call of it takes before anybody has asked. */
  uncheckedBytes: number;
}

export function compileThumb(options: ThumbOptions): MachineCode {
  const module = options.module ?? decode(options.wasm);
  const layout = new Layout(module, options);
  const program = { runtime: decode(options.runtime), layout, locate: options.locate };
  const units = lowerReached(program, module.exports, options.names);
  const exports = new Map<string, Label>([...module.exports, [INSTANTIATE, layout]]);
  const pinned = pinConstants(units.map(({ code }) => code));
  const handlers = new Map<string, TrapHandler>();
  const around: Surroundings = {
    pinned,
    baseAddress: (name) => {
      const address = options.base.get(name);
      if (address !== undefined) return address;
      throw new TardigradeError(
        "BUILD_IMPORT",
        `The app imports ${name}, which no device has. Use what "tardigrade/firmware" exports.`,
      );
    },
    trapHandler: (kind, returnOffset) => {
      const handler = handlers.get(kind + returnOffset) ?? { kind, returnOffset };
      handlers.set(kind + returnOffset, handler);
      return handler;
    },
  };
  const entries = options.entries.map((name) => ({ label: {}, target: exports.get(name) as Label }));
  const routines = units.map((unit) => routineOf(unit, around, options.stackLimit));
  const { constants, arena, ram } = layout;
  const { halfwords, addressOf, sites } = link(
    [
      ...trapStubs(handlers.values(), around.baseAddress("app_trap")),
      ...entryStubs(entries, pinned),
      ...routines.flatMap(({ items }) => items),
    ],
    options.flashAddress + constants.length,
  );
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
        view.setUint32(table.address - options.flashAddress + 4 * index, addressOf(entry) + 1, true);
  return {
    bytes,
    arena,
    ram,
    pinned,
    sites,
    routines: new Map(routines.map((routine) => [routine.label, routine])),
    entries: entries.map(({ label }) => addressOf(label) + 1),
    exports: new Map([...exports].map(([name, label]) => [name, addressOf(label)])),
    sizes: [
      { name: "(initial memory, tables)", bytes: constants.length },
      ...units.map((unit) => ({ name: unit.name, bytes: addressOf(unit) - addressOf(unit.label) })),
    ],
  };
}

/**
 * What the exports reach, callees first. The order owes nothing to the module's own, which depends on the
 * paths of its sources.
 */
function lowerReached(
  program: Program,
  exports: ReadonlyMap<string, WasmFunction>,
  names: readonly string[],
): Unit[] {
  const begun = new Map<Label, Unit>();
  const finished = new Set<Unit>();
  const add = (label: Label, name: string, site: Site, code: Code): Unit => {
    const unit: Unit = {
      label,
      name,
      site,
      code,
      callees: [],
      isReentered: false,
      uncheckedBytes: PUSHED_BYTES_MAX,
    };
    begun.set(label, unit);
    simplify(code);
    for (const one of code.instructions()) {
      if (one.op !== "call" || one.callee.kind === "base") continue;
      unit.callees.push(
        ...(one.callee.kind === "own" ? [one.callee.function] : one.callee.candidates).map(visit),
      );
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
    const code = lower(program, one);
    if (one.module !== program.runtime)
      return add(
        one,
        names[one.index] ?? `function ${one.index}`,
        program.locate(one.index, one.body[0]?.at ?? 0),
        code,
      );
    const [name = one.index] = [...one.module.exports].find(([, exported]) => exported === one) ?? [];
    return add(one, `runtime/${name}`, [], code);
  };
  add(program.layout, INSTANTIATE, [], lowerInstantiate(program));
  for (const one of exports.values()) visit(one);
  return [...finished];
}

/** The unit itself is the label of its end. */
function routineOf(unit: Unit, around: Surroundings, stackLimit: number): Routine {
  const { code, site } = unit;
  select(code, around.pinned);
  const frame = allocate(code);
  shortenJumps(code);
  const reach = frame.bytes + 4 * code.incoming.size;
  if (reach > REACH_BYTES)
    throw new TardigradeError(
      "BUILD_SIZE",
      `${unit.name} holds ${reach} bytes of variables at once, and a function may hold ${REACH_BYTES}. Keep some in a StaticArray.`,
    );
  const below = unit.callees.reduce((most, callee) => Math.max(most, callee.uncheckedBytes), 0);
  const asks = unit.isReentered || frame.bytes + below > UNCHECKED_STACK_BYTES_MAX;
  if (!asks) unit.uncheckedBytes = frame.bytes + below;
  const check = asks ? { floor: stackLimit + frame.localBytes + below, site } : undefined;
  const items: Item[] = [
    { is: "label", label: unit.label },
    ...encode(code, frame, around, check),
    { is: "label", label: unit },
  ];
  const callees = unit.callees.map(({ label }) => label);
  const neededBytes = asks ? frame.bytes + below : 0;
  return { label: unit.label, name: unit.name, frameBytes: frame.bytes, neededBytes, items, callees };
}
