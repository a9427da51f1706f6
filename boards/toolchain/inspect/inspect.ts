/**
 * What a firmware may touch, from its WebAssembly alone. A run does no more than is said here; it may do
 * less.
 */

import { picoIn } from "../../definitions/layouts.ts";
import { decode, type WasmFunction } from "../back-end/decode.ts";
import { compileThumb } from "../back-end/thumb/compile.ts";
import { compilerOptions } from "../image/image.ts";
import { bypassRecorder } from "../recorder/link.ts";
import type { ReleasedApp } from "../release/build.ts";
import { shortName } from "../wasm/source-map.ts";
import { type Bound, type Cost, costOf } from "./cost.ts";
import { type Flow, GAVE_UP, type Limits, type Reached, reachOf } from "./reach.ts";
import { isExact, type Touch } from "./system-calls.ts";

export type Inspectable = Omit<ReleasedApp, "manifest"> & {
  readonly manifest: { readonly name: string; readonly version: string };
};
/** First address, and the one behind the last. */
type Range = readonly [from: number, to: number];

export interface Entry extends Cost {
  /** "setup", "every 1 s", "command water". */
  readonly name: string;
  readonly exports: readonly string[];
  readonly touches: readonly (Touch & { readonly isExact: boolean })[];
  readonly memory: {
    readonly read: readonly Range[];
    readonly written: readonly Range[];
    /** Indices of the module's globals. */
    readonly globalsRead: readonly number[];
    readonly globalsWritten: readonly number[];
  };
  /** The call graph; the export comes first. Functions that the optimizer has inlined are not in it. */
  readonly calls: readonly { readonly function: string; readonly calls: readonly string[] }[];
}
export interface Inspection {
  readonly name: string;
  readonly version: string;
  readonly memoryBytes: number;
  readonly entries: readonly Entry[];
  readonly flows: readonly Flow[];
  /** Why answers are wider than usual. */
  readonly doubts: readonly string[];
}

/** The part of an inspection that pictures and comparisons need. */
export interface Overview extends Pick<Inspection, "name" | "version" | "flows" | "doubts"> {
  /** The first is setup(). */
  readonly entries: readonly Pick<Entry, "name" | "touches" | "stackBytes" | "cycles">[];
  /** The steps ran out, so the values in the callbacks are unknown. */
  readonly isOutline?: boolean;
}

const UNBOUNDED: Bound = { most: null, because: ["the callbacks are only outlined"] };

const byWords = new Intl.Collator("en", { numeric: true }).compare;

/**
 * With `limits`, an outline has no bounds of stack and cycles, because they need machine code and are seldom finite.
 * Throws ARGUMENT for a module that is no app, and BUILD_* for one that no board runs.
 */
export async function inspect(given: Inspectable, limits?: Limits): Promise<Inspection> {
  const app = bypassRecorder(given);
  const module = decode(app.wasm);
  const { entries, flows, doubts } = reachOf(module, app.names, limits);
  const names = module.functions.map(({ imported, index }) =>
    imported ? `system.${imported.name}` : shortName(app.names[index] ?? `function ${index}`),
  );
  for (const [name, { index }] of module.exports) names[index] = name;
  const unique = names.map((name, index) => (names.indexOf(name) === index ? name : `${name} (${index})`));
  const nameOf = ({ index }: WasmFunction) => unique[index] as string;
  const options = await compilerOptions(picoIn("large"), { ...app, names: unique }, "updatable");
  const routines =
    limits && doubts.includes(GAVE_UP) ? undefined : compileThumb({ ...options, module }).routines;
  return {
    name: app.manifest.name,
    version: app.manifest.version,
    memoryBytes: app.arenaBytes,
    entries: entries.map((entry) => ({
      name: entry.name,
      exports: entry.exports,
      touches: entry.touches
        .map((touch) => ({ ...touch, isExact: isExact(touch.what) }))
        .sort((a, b) => byWords(a.verb, b.verb) || byWords(a.what, b.what)),
      ...(routines
        ? costOf(
            routines,
            entry.exports.map((name) => module.exports.get(name) as WasmFunction),
            entry.trace,
          )
        : { stackBytes: UNBOUNDED, cycles: UNBOUNDED }),
      memory: memoryOf(entry, app.arenaBytes),
      calls: [...entry.trace.calls].map(([one, all]) => ({
        function: nameOf(one),
        calls: [...all].map(nameOf),
      })),
    })),
    flows: flows
      .map((flow) => ({ ...flow, from: flow.from.toSorted(byWords) }))
      .sort((a, b) => byWords(a.to, b.to)),
    doubts,
  };
}

function memoryOf({ footprint }: Reached, arenaBytes: number): Entry["memory"] {
  const ranges = (all: Uint8Array): Range[] => {
    const marks = new Uint8Array(arenaBytes + 1);
    marks.set(all.subarray(0, arenaBytes));
    const found: Range[] = [];
    for (let from = marks.indexOf(1); from >= 0; from = marks.indexOf(1, marks.indexOf(0, from)))
      found.push([from, marks.indexOf(0, from)]);
    return found;
  };
  return {
    read: ranges(footprint.read),
    written: ranges(footprint.written),
    globalsRead: [...footprint.globalsRead].sort((a, b) => a - b),
    globalsWritten: [...footprint.globalsWritten].sort((a, b) => a - b),
  };
}
