/**
 * Links the flight recorder (firmware/recorder) into an app that is already optimized. The app's code stays as it is, except that
 * each call of an import, and each callback, goes through a small added function:
 *
 *   call uart_read   ──►   result = uart_read(ptr, capacity); noteWrite(ptr, result); noteCall(index, hash of the arguments, result)
 *   export on_timer  ──►   enter(…); now_us(); on_timer(id); leave(); if (wantsSnapshot()) snapshot()
 *
 * So nothing in the SDK, the drivers or the compilers knows about the recorder.
 */
import { decode as decodeMappings, encode as encodeMappings } from "@jridgewell/sourcemap-codec";
import { TardigradeError } from "../../../protocols/error.ts";
import { RECORDED_CALLBACKS, RECORDED_IMPORTS_MAX } from "../../../protocols/recording.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { watchedOffsets } from "../../simulators/virtual/meter.ts";
import { decode, flatten, type Module, type Signature, type WasmFunction } from "../back-end/decode.ts";
import {
  type AddedFunction,
  bodiesOf,
  codeEndOf,
  edited,
  type Insertion,
  readUnsigned,
  signed,
  unsigned,
} from "../wasm/edit.ts";
import type { SourceLines } from "../wasm/source-map.ts";

export interface Linkable {
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly names: readonly string[];
  readonly lines?: SourceLines | undefined;
}

export interface RecorderPlace {
  readonly build: number;
  /** The app's own memory ends here, and the recording begins. It is a multiple of 8. */
  readonly memoryEnd: number;
  readonly recordingBytes: number;
}

/** A replay sets the app's globals through exports with this name and a number. */
export const GLOBAL_EXPORT = "recorded_";

type Code = readonly number[];

const OP = {
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  branchIf: 0x0d,
  call: 0x10,
  drop: 0x1a,
  select: 0x1b,
  get: 0x20,
  set: 0x21,
  global: 0x23,
  i32: 0x41,
  i64: 0x42,
  equal: 0x46,
  notNegative: 0x4e,
  add: 0x6a,
  multiply: 0x6c,
  and: 0x71,
  shiftRight: 0x75,
  wrap: 0xa7,
  extend: 0xac,
  bitsOfF32: 0xbc,
  bitsOfF64: 0xbd,
} as const;
const TYPES: Readonly<Record<string, number>> = { i32: 0x7f, i64: 0x7e, f32: 0x7d, f64: 0x7c };
const [FUNCTION_TYPE, NO_RESULT, GLOBAL_KIND] = [0x60, 0x40, 3];
const TO_I64: Readonly<Record<string, Code>> = {
  i32: [OP.extend],
  i64: [],
  f32: [OP.bitsOfF32, OP.extend],
  f64: [OP.bitsOfF64],
};
const PREFIX = "~lib/tardigrade/firmware/recorder/";
/** As in firmware/sdk/timer.ts. */
const CALLBACK_HOST = LIMITS.TIMERS_MAX + 2;

const get = (local: number): Code => [OP.get, local];
const constant = (value: number): Code => [OP.i32, ...signed(value | 0)];
const call = (index: number): Code => [OP.call, ...unsigned(index)];
const ifDone = (length: Code, result: Code): Code => [
  ...[...length, ...constant(0)],
  ...[...result, ...constant(0), OP.notNegative, OP.select],
];

/** For each import that writes into the app's memory: which argument has the address, and the code for the length. */
const WRITES: Readonly<Record<string, (result: Code) => readonly (readonly [number, Code])[]>> = {
  i2c_transfer: (result) => [[4, ifDone(get(6), result)]],
  spi_transfer: (result) => [[3, ifDone(get(4), result)]],
  uart_read: (result) => [[0, result]],
  pulses_read: (result) => [[2, result]],
  shadow_text: (result) => [[1, result]],
  command_text: (result) => [[1, result]],
  value_read: (result) => [[2, result]],
  value_next_key: (result) => [[0, result]],
  retain: (result) => [[0, result]],
  topic_take: (result) => [
    [0, ifDone([...result, ...constant(0xff), OP.and], result)],
    [1, [...result, ...constant(8), OP.shiftRight]],
  ],
};
const HOST_NOTES: Readonly<Record<string, string>> = {
  host_call: "noteHostCall",
  host_listen: "noteHostListener",
};

export function linkRecorder(app: Linkable, recorder: Linkable, place: RecorderPlace): Linkable {
  const module = decode(app.wasm);
  const imports = module.functions.filter(({ imported }) => imported !== undefined);
  if (imports.length > RECORDED_IMPORTS_MAX || [...module.table.values()].some(({ imported }) => imported))
    throw new TardigradeError(
      "BUILD_IMPORT",
      "The recorder cannot follow an app that passes a function of the system as a value. Pass an arrow function that calls it.",
    );
  const linker = new Linker(module, recorder, place);
  const wrappers = imports.map((one) => linker.wrapImport(one));
  const snapshot = linker.addSnapshot();
  const clock = wrappers[imports.findIndex(({ imported }) => imported?.name === "now_us")] as number;
  const redirected = new Map(
    RECORDED_CALLBACKS.filter((name) => module.exports.has(name)).map((name) => [
      name,
      linker.wrapCallback(name, { snapshot, clock }),
    ]),
  );
  const { wasm, insertions } = edited(app.wasm, {
    code: redirectedCalls(app.wasm, module, (index) => wrappers[index]),
    functions: linker.functions,
    redirected,
    exports: mutableGlobals(module).map(({ index }, at) => {
      const name = Buffer.from(GLOBAL_EXPORT + at);
      return [name.length, ...name, GLOBAL_KIND, ...unsigned(index)];
    }),
  });
  return {
    wasm: new Uint8Array(wasm),
    names: [...module.functions.map(({ index }) => app.names[index] ?? ""), ...linker.names],
    lines: app.lines && movedLines(app.lines, insertions, codeEndOf(app.wasm)),
  };
}

/** Lets the app call the system directly again, for an analysis of its own code. The recorder's functions stay, but nothing calls them. */
export function bypassRecorder<App extends Linkable>(app: App): App {
  const isAdded = (index: number): boolean => app.names[index]?.startsWith(PREFIX) === true;
  if (!isAdded(app.names.length - 1)) return app;
  const module = decode(app.wasm);
  const keyOf = (index: number): string | undefined => module.functions[index]?.signature.key;
  const innerOf = (index: number): number | undefined =>
    flatten(isAdded(index) ? (module.functions[index]?.body ?? []) : [])
      .flatMap((node) => (node.op === "call" ? node.index : []))
      .find((called) => !isAdded(called) && keyOf(called) === keyOf(index));
  const redirected = new Map([...module.exports].map(([name, { index }]) => [name, innerOf(index) ?? index]));
  const { wasm, insertions } = edited(app.wasm, {
    code: redirectedCalls(app.wasm, module, innerOf),
    redirected,
  });
  return { ...app, wasm: new Uint8Array(wasm), lines: app.lines && movedLines(app.lines, insertions) };
}

/** A snapshot has these, in this order. */
export function mutableGlobals({
  globals,
}: Module): readonly { readonly index: number; readonly type: string }[] {
  return globals.flatMap(({ isMutable, type }, index) => (isMutable ? { index, type } : []));
}

/** Returns the types of the parameters and of the result, such as "i32". */
export function typesOf({ key }: Signature): {
  readonly parameters: string[];
  readonly result: string | undefined;
} {
  const [parameters = "", result] = key.split(":");
  return {
    parameters: parameters.split(",").filter(Boolean),
    result: result === "undefined" ? undefined : result,
  };
}

class Linker {
  readonly functions: AddedFunction[] = [];
  readonly names: string[] = [];
  readonly #module: Module;
  readonly #place: RecorderPlace;
  readonly #recorder: Module;

  constructor(module: Module, recorder: Linkable, place: RecorderPlace) {
    this.#module = module;
    this.#place = place;
    this.#recorder = decode(recorder.wasm);
    const code = redirectedCalls(recorder.wasm, this.#recorder, (index) => module.functions.length + index);
    for (const [index, body] of bodiesOf(edited(recorder.wasm, { code }).wasm).entries()) {
      const { signature } = this.#recorder.functions[index] as WasmFunction;
      this.#add(recorder.names[index]?.split("/").at(-1) ?? "", signature, body);
    }
  }

  wrapImport({ index, signature, imported }: WasmFunction): number {
    const name = imported?.name ?? "";
    const { parameters, result } = typesOf(signature);
    const saved = get(parameters.length);
    const writes = (WRITES[name]?.(saved) ?? []).flatMap(([address, length]) => [
      ...[...get(address), ...length],
      ...this.#call("noteWrite"),
    ]);
    const hash = parameters.flatMap((type, at) => [
      ...[...constant(31), OP.multiply],
      ...[...get(at), ...this.#hashOf(type), OP.add],
    ]);
    return this.#wrap(name, signature, [], index, [
      ...writes,
      ...(HOST_NOTES[name] ? [...get(0), ...this.#call(HOST_NOTES[name])] : []),
      ...[...constant(index), ...constant(index), ...hash],
      ...(result === undefined ? [OP.i64, 0] : [...saved, ...(TO_I64[result] as Code)]),
      ...this.#call("noteCall"),
    ]);
  }

  wrapCallback(
    name: (typeof RECORDED_CALLBACKS)[number],
    { snapshot, clock }: Record<"snapshot" | "clock", number>,
  ): number {
    const { index, signature } = this.#module.exports.get(name) as WasmFunction;
    const { parameters, result } = typesOf(signature);
    const { build, recordingBytes, memoryEnd } = this.#place;
    const listens = this.#module.functions.some(({ imported }) => imported?.name === "host_listen");
    const before: Readonly<Record<string, Code>> = {
      start: [...[build, memoryEnd + recordingBytes, memoryEnd].flatMap(constant), ...this.#call("begin")],
      // The system has put the command into the app's inbox.
      on_command: [...get(0), ...get(1), ...this.#call("noteWrite")],
      on_timer: listens
        ? [...get(0), ...constant(CALLBACK_HOST), OP.equal, ...this.#call("noteCallFromHost")]
        : [],
    };
    const values = [0, 1].flatMap((at) => (at < parameters.length ? get(at) : constant(0)));
    const enter = [...constant(RECORDED_CALLBACKS.indexOf(name)), ...values, ...this.#call("enter")];
    return this.#wrap(name, signature, [...(before[name] ?? []), ...enter, ...call(clock), OP.drop], index, [
      ...(result === undefined ? constant(0) : get(parameters.length)),
      ...this.#call("leave"),
      // The heap is not complete before setup() has run.
      ...(name === "start"
        ? []
        : [...this.#call("wantsSnapshot"), OP.if, NO_RESULT, ...call(snapshot), OP.end]),
    ]);
  }

  addSnapshot(): number {
    const { exports, exportedGlobals } = this.#module;
    const [collect, limit] = [exports.get("heap_collect"), exportedGlobals.get("heap_limit")];
    const end = constant(this.#place.memoryEnd);
    const hasHeap = collect !== undefined && limit !== undefined;
    const globals = mutableGlobals(this.#module).flatMap(({ index, type }) => [
      ...[OP.global, ...unsigned(index), ...(TO_I64[type] as Code)],
      ...this.#call("noteGlobal"),
    ]);
    return this.#add("snapshot", { key: ":undefined" } as Signature, [
      ...[1, 1, TYPES.i32 as number],
      ...[...(hasHeap ? call(collect.index) : end), OP.set, 0],
      ...[OP.loop, NO_RESULT, ...this.#call("beginSnapshot"), ...globals],
      ...[...get(0), ...(hasHeap ? [OP.global, ...unsigned(limit)] : end), ...this.#call("endSnapshot")],
      ...[OP.branchIf, 0, OP.end, OP.end],
    ]);
  }

  /** Adds a function that passes its arguments on. The result waits in the local behind them. */
  #wrap(name: string, signature: Signature, before: Code, inner: number, after: Code): number {
    const { parameters, result } = typesOf(signature);
    return this.#add(name, signature, [
      ...(result === undefined ? [0] : [1, 1, TYPES[result] as number]),
      ...[...before, ...parameters.flatMap((_, at) => get(at)), ...call(inner)],
      ...(result === undefined ? after : [OP.set, parameters.length, ...after, ...get(parameters.length)]),
      OP.end,
    ]);
  }

  #hashOf(type: string): Code {
    if (type === "f64") return [OP.bitsOfF64, ...this.#call("hashOfFloat")];
    return type === "i32" ? [] : [...(TO_I64[type] as Code), OP.wrap];
  }

  #call(name: string): Code {
    return call(this.#module.functions.length + (this.#recorder.exports.get(name) as WasmFunction).index);
  }

  #add(name: string, signature: Signature, body: Iterable<number>): number {
    const { parameters, result } = typesOf(signature);
    const list = (types: readonly string[]): Code => [
      types.length,
      ...types.map((type) => TYPES[type] as number),
    ];
    this.names.push(PREFIX + name);
    this.functions.push({
      type: [FUNCTION_TYPE, ...list(parameters), ...list(result ? [result] : [])],
      body: [...body],
    });
    return this.#module.functions.length + this.functions.length - 1;
  }
}

function redirectedCalls(
  wasm: Uint8Array,
  { functions }: Module,
  otherOf: (index: number) => number | undefined,
): Insertion[] {
  return functions
    .flatMap(({ imported, body }) => (imported ? [] : flatten(body)))
    .flatMap((node) => {
      const other = node.op === "call" ? otherOf(node.index) : undefined;
      const at = node.at + 1;
      return other === undefined
        ? []
        : { at, removed: readUnsigned(wasm, at).end - at, bytes: unsigned(other) };
    });
}

/** The added functions lie behind `codeEnd`, and have no lines. */
function movedLines(lines: SourceLines, insertions: readonly number[], codeEnd?: number): SourceLines {
  const moved = watchedOffsets({ own: [], insertions });
  const [segments = []] = decodeMappings(lines.mappings);
  for (const segment of segments) segment[0] = moved(segment[0]);
  // Node.js misreads a segment without a source at the very end of a map, so an empty line follows.
  const all = codeEnd === undefined ? [segments] : [[...segments, [moved(codeEnd)] as [number]], []];
  return { ...lines, mappings: encodeMappings(all) };
}
