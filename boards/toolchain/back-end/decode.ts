/**
 * Pass 1: a module's bytes to objects. It knows what AssemblyScript emits for a device: WebAssembly 1.0, sign
 * extension, memory.copy and memory.fill. V8 validates first, so later passes trust types and indices.
 *
 *   03 40  20 00  0d 00  0b    ──►    loop ─ body ─► [ local.get 0, br_if 0 ]
 */
import { TardigradeError } from "../../../protocols/error.ts";
import {
  type Access,
  FIRST_LOAD,
  FIRST_NUMERIC,
  FIRST_STORE,
  LOADS,
  NUMERIC,
  type Numeric,
  STORES,
  type ValueType,
  wordsOf,
} from "./opcodes.ts";

const PLAIN = { 0: "unreachable", 1: "nop", 15: "return", 26: "drop", 27: "select" } as const;
const INDEXED = {
  12: "br",
  13: "br_if",
  16: "call",
  32: "local.get",
  33: "local.set",
  34: "local.tee",
  35: "global.get",
  36: "global.set",
  63: "memory.size",
  64: "memory.grow",
} as const;
const TYPES: Readonly<Record<number, ValueType>> = { 127: "i32", 126: "i64", 125: "f32", 124: "f64" };
const NO_RESULT = 0x40;
const ELSE = 0x05;
const END = 0x0b;
const HEADER_BYTES = 8;

export interface Structured {
  readonly op: "block" | "loop" | "if";
  readonly hasResult: boolean;
  readonly body: readonly Node[];
  readonly otherwise: readonly Node[];
}
type Operation =
  | Structured
  | { readonly op: (typeof PLAIN)[keyof typeof PLAIN] | "memory.copy" | "memory.fill" }
  | { readonly op: (typeof INDEXED)[keyof typeof INDEXED] | "call_indirect"; readonly index: number }
  | { readonly op: "br_table"; readonly depths: readonly number[]; readonly fallback: number }
  | { readonly op: "const"; readonly words: readonly number[] }
  | ({ readonly op: "load" | "store"; readonly offset: number } & Access)
  | ({ readonly op: "numeric" } & Numeric);
/** `at` is the offset in the module, by which a source map knows it. */
export type Node = Operation & { readonly at: number };

export interface Signature {
  /** Words of each parameter. */
  readonly parameters: readonly number[];
  readonly resultWords: number;
  /** Equal for types that call_indirect takes for the same. */
  readonly key: string;
}
export interface WasmFunction {
  readonly module: Module;
  readonly index: number;
  readonly signature: Signature;
  readonly imported?: { readonly from: string; readonly name: string };
  /** Words of each local behind the parameters. */
  locals: readonly number[];
  /** An import's body calls the import, for a table that holds it. */
  body: readonly Node[];
}
export interface Module {
  readonly types: Signature[];
  readonly functions: WasmFunction[];
  readonly globals: {
    readonly type: ValueType;
    readonly isMutable: boolean;
    readonly words: readonly number[];
  }[];
  readonly exports: Map<string, WasmFunction>;
  readonly exportedGlobals: Map<string, number>;
  readonly customSections: Map<string, Uint8Array>;
  readonly table: Map<number, WasmFunction>;
  readonly data: { readonly address: number; readonly bytes: Uint8Array }[];
  pages: number;
}

export function decode(wasm: Uint8Array<ArrayBuffer>): Module {
  if (!WebAssembly.validate(wasm))
    throw new TardigradeError(
      "BUILD_FAILED",
      "The app is not valid WebAssembly. Build it again from its source.",
    );
  const module: Module = {
    types: [],
    functions: [],
    globals: [],
    exports: new Map(),
    exportedGlobals: new Map(),
    customSections: new Map(),
    table: new Map(),
    data: [],
    pages: 0,
  };
  const reader = new Reader(wasm);
  const entries = entryReaders(reader, module);
  while (reader.at < wasm.length) {
    const id = reader.byte();
    const end = reader.unsigned() + reader.at;
    const entry = entries[id];
    if (entry !== undefined) reader.list(entry);
    else if (id === 0) module.customSections.set(reader.name(), wasm.subarray(reader.at, end));
    else if (!SKIPPED_SECTIONS.includes(id)) throw unsupported(`section ${id}`);
    reader.at = end;
  }
  return module;
}

/** Every node of a body, nested ones too. */
export function flatten(body: readonly Node[], into: Node[] = []): Node[] {
  for (const node of body) {
    into.push(node);
    if ("body" in node) flatten(node.otherwise, flatten(node.body, into));
  }
  return into;
}

const unsupported = (what: string) =>
  new TardigradeError(
    "BUILD_FAILED",
    `The app uses WebAssembly's ${what}, which boards do not have. Write it with plain numbers and functions.`,
  );

/** Custom sections, the table's size and the count of data segments. */
const SKIPPED_SECTIONS = [0, 4, 12];

/** By section id: reads one entry into the module. */
function entryReaders(reader: Reader, module: Module): Record<number, (index: number) => unknown> {
  const { types, functions } = module;
  let imports = 0;
  const declared = () => ({
    module,
    index: functions.length,
    signature: types[reader.unsigned()] as Signature,
    locals: [],
    body: [],
  });
  const segmentAddress = () => {
    if (reader.unsigned() !== 0) throw unsupported("passive segments");
    return constant(reader)[0] as number;
  };
  return {
    1: function type() {
      reader.byte();
      const parameters = reader.list(() => reader.type());
      const [result, second] = reader.list(() => reader.type());
      if (second !== undefined) throw unsupported("multiple results");
      types.push({
        parameters: parameters.map(wordsOf),
        resultWords: result ? wordsOf(result) : 0,
        key: `${parameters}:${result}`,
      });
    },
    2: function importedFunction() {
      const imported = { from: reader.name(), name: reader.name() };
      if (reader.byte() !== 0) throw unsupported("imports other than functions");
      const one = declared();
      const gets = one.signature.parameters.map((_, index): Node => ({ op: "local.get", index, at: 0 }));
      imports = functions.push({
        ...one,
        imported,
        body: [...gets, { op: "call", index: one.index, at: 0 }],
      });
    },
    3: function ownFunction() {
      functions.push(declared());
    },
    5: function memory(index) {
      const flags = reader.byte();
      if (index > 0 || flags > 1) throw unsupported("further kinds of memory");
      module.pages = reader.unsigned();
    },
    6: function global() {
      module.globals.push({ type: reader.type(), isMutable: reader.byte() === 1, words: constant(reader) });
    },
    7: function exported() {
      const [name, kind, index] = [reader.name(), reader.byte(), reader.unsigned()];
      if (kind === 0) module.exports.set(name, functions[index] as WasmFunction);
      if (kind === 3) module.exportedGlobals.set(name, index);
    },
    9: function elements() {
      const first = segmentAddress();
      reader.list((index) => module.table.set(first + index, functions[reader.unsigned()] as WasmFunction));
    },
    10: function code(index) {
      const one = functions[imports + index] as WasmFunction;
      reader.unsigned();
      one.locals = reader
        .list(() => new Array<number>(reader.unsigned()).fill(wordsOf(reader.type())))
        .flat();
      one.body = sequence(reader).nodes;
    },
    11: function data() {
      module.data.push({ address: segmentAddress(), bytes: reader.bytes(reader.unsigned()) });
    },
  };
}

function constant(reader: Reader): readonly number[] {
  const [node, more] = sequence(reader).nodes;
  if (node?.op !== "const" || more !== undefined) throw unsupported("computed initial values");
  return node.words;
}

function sequence(reader: Reader): { nodes: Node[]; hasElse: boolean } {
  const nodes: Node[] = [];
  for (;;) {
    const { at } = reader;
    const opcode = reader.byte();
    if (opcode === END || opcode === ELSE) return { nodes, hasElse: opcode === ELSE };
    nodes.push(Object.assign(operation(reader, opcode), { at }));
  }
}

function operation(reader: Reader, opcode: number): Operation {
  if (opcode in PLAIN) return { op: PLAIN[opcode as keyof typeof PLAIN] };
  if (opcode in INDEXED) return { op: INDEXED[opcode as keyof typeof INDEXED], index: reader.unsigned() };
  const numeric = NUMERIC[opcode - FIRST_NUMERIC];
  if (numeric !== undefined) return { op: "numeric", ...numeric };
  const access = LOADS[opcode - FIRST_LOAD] ?? STORES[opcode - FIRST_STORE];
  if (access !== undefined) {
    // The alignment is a hint, and promises nothing.
    reader.unsigned();
    return { op: opcode < FIRST_STORE ? "load" : "store", ...access, offset: reader.unsigned() };
  }
  switch (opcode) {
    case 0x02:
      return structured(reader, "block");
    case 0x03:
      return structured(reader, "loop");
    case 0x04:
      return structured(reader, "if");
    case 0x0e:
      return { op: "br_table", depths: reader.list(() => reader.unsigned()), fallback: reader.unsigned() };
    case 0x11: {
      const index = reader.unsigned();
      if (reader.unsigned() !== 0) throw unsupported("multiple tables");
      return { op: "call_indirect", index };
    }
    case 0x41:
      return { op: "const", words: reader.signed().slice(0, 1) };
    case 0x42:
      return { op: "const", words: reader.signed() };
    case 0x43:
      return { op: "const", words: [reader.word()] };
    case 0x44:
      return { op: "const", words: [reader.word(), reader.word()] };
    case 0xfc: {
      const second = reader.unsigned();
      if (second !== 10 && second !== 11) throw unsupported(`instruction 0xfc ${second}`);
      reader.bytes(second === 10 ? 2 : 1);
      return { op: second === 10 ? "memory.copy" : "memory.fill" };
    }
    default:
      throw unsupported(`instruction 0x${opcode.toString(16)}`);
  }
}

function structured(reader: Reader, op: Structured["op"]): Structured {
  const type = reader.byte();
  if (type !== NO_RESULT && !(type in TYPES)) throw unsupported("blocks of several values");
  const { nodes, hasElse } = sequence(reader);
  return { op, hasResult: type !== NO_RESULT, body: nodes, otherwise: hasElse ? sequence(reader).nodes : [] };
}

class Reader {
  at = HEADER_BYTES;
  readonly #wasm: Uint8Array;

  constructor(wasm: Uint8Array) {
    this.#wasm = wasm;
  }
  byte(): number {
    return this.#wasm[this.at++] as number;
  }
  bytes(count: number): Uint8Array {
    this.at += count;
    return this.#wasm.subarray(this.at - count, this.at);
  }
  word(): number {
    return this.bytes(4).reduceRight((word, byte) => word * 256 + byte, 0);
  }
  unsigned(): number {
    const byte = this.byte();
    return byte < 128 ? byte : byte - 128 + 128 * this.unsigned();
  }
  /** Low and high word. */
  signed(): number[] {
    let value = 0n;
    let bits = 0;
    for (let byte = 128; byte >= 128; bits += 7) {
      byte = this.byte();
      value |= BigInt(byte & 127) << BigInt(bits);
    }
    value = BigInt.asIntN(bits, value);
    return [value, value >> 32n].map((word) => Number(BigInt.asUintN(32, word)));
  }
  name(): string {
    return new TextDecoder().decode(this.bytes(this.unsigned()));
  }
  type(): ValueType {
    const type = TYPES[this.byte()];
    if (type === undefined) throw unsupported("vectors or references");
    return type;
  }
  list<Entry>(entry: (index: number) => Entry): Entry[] {
    return Array.from({ length: this.unsigned() }, (_, index) => entry(index));
  }
}
