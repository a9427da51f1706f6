/** Reads the variables that outlast a callback: those at the top of a file, and those that closures have captured. */
import { inspect } from "node:util";
import type { AppExports } from "../../../boards/simulators/virtual/exports.ts";
import type { DebugFacts, DebuggedVariable } from "../../../boards/toolchain/front-end/emit/debug-facts.ts";
import { AppValues, type Bits } from "../app-values.ts";
import type { Outcome } from "./outcome.ts";

export interface ShownVariable {
  readonly file: string;
  readonly name: string;
  readonly text: string;
}

/** The header of firmware/typescript-runtime/values.ts. */
const HEADER = { bytes: 8, size: 4 };
const SHOWN = {
  depth: 2,
  maxArrayLength: 8,
  maxStringLength: 80,
  breakLength: Number.POSITIVE_INFINITY,
  compact: true,
};
/** An async function that was called in a loop has a closure for each call. */
const SAME_NAME_MAX = 4;

/** This collects the replay's garbage, so call it last. */
export function variablesAtEnd({ facts: { variables: facts }, replay }: Outcome): ShownVariable[] {
  if (facts === undefined) return [];
  // A closure that is garbage has an old value.
  const end = replay.app.heap_collect ? replay.collect() : undefined;
  const values = new AppValues(replay.app.memory.buffer, facts.shapes);
  const library = new Set(
    Object.values(facts.shapes).flatMap(({ name, isLibrary }) => (isLibrary ? name : [])),
  );
  const shown = (file: string, variable: DebuggedVariable, start: Bits): ShownVariable[] => {
    try {
      const found = values.follow(variable, start);
      const text = found && textOf(found.value, library);
      return text === undefined ? [] : [{ file, name: variable.name, text }];
    } catch {
      // A trap within the runtime can leave an object half made.
      return [];
    }
  };
  const all = [
    ...Object.entries(facts.files).flatMap(([file, variables]) =>
      variables.flatMap((one) => shown(file, one, Reflect.get(replay.app, one.place).value)),
    ),
    ...closuresIn(replay.app, facts, end).flatMap(({ address, file, variables }) =>
      variables.flatMap((one) => shown(file, one, address)),
    ),
  ];
  const distinct = new Map(all.map((one) => [JSON.stringify(one), one]));
  return [...Map.groupBy(distinct.values(), ({ file, name }) => `${file} ${name}`).values()].flatMap((same) =>
    same.slice(0, SAME_NAME_MAX),
  );
}

function closuresIn(app: AppExports, { closures }: DebugFacts, end = 0) {
  const memory = new DataView(app.memory.buffer);
  const found = [];
  for (let header = app.heap_start?.value || end; header < end;) {
    const closure = closures[memory.getUint16(header, true)];
    if (closure !== undefined) found.push({ ...closure, address: header + HEADER.bytes });
    header += HEADER.bytes + 8 * Math.ceil(memory.getUint16(header + HEADER.size, true) / 8);
  }
  return found;
}

/** Returns undefined for a function, and for an object of the library such as a driver, whose fields would tell the reader little. */
function textOf(value: unknown, library: ReadonlySet<string>): string | undefined {
  const classOf = (one: unknown): string | undefined => {
    const name =
      one instanceof Map || one instanceof Set || ArrayBuffer.isView(one)
        ? undefined
        : Object(one)[Symbol.toStringTag];
    return library.has(name) || name === "Function" || name === "object of the SDK" ? name : undefined;
  };
  const isPlain = (one: unknown): boolean =>
    Array.isArray(one) && one.length > 0 ? one.some((part) => !classOf(part)) : !classOf(one);
  if (!isPlain(value)) return undefined;
  return inspect(value, SHOWN).replace(/Object \[(\w+)\] /g, "$1 ");
}
