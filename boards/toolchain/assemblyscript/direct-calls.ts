/**
 * Keeps Binaryen's own calls inside WebAssembly.
 *
 * Binaryen is C++ that Emscripten has compiled. Each of its calls that may throw leaves for a function in
 * JavaScript, which calls back inside a `try`. That detour takes about 40 % of the optimizer's time. This
 * module gives Binaryen the same functions in WebAssembly:
 *
 *   Binaryen ─► forwarder ─► guard: try { table[index](…) } catch { recover() }
 *
 * The guards need Binaryen's table, which exists only after its imports are given. So the imports are the
 * forwarders, whose table is filled afterwards.
 */
import { readUnsigned, signed, unsigned } from "../wasm/edit.ts";

/** The size of the module in Binaryen 131.0.0-nightly.20260721. Any other module is left as it is. */
const MODULE_BYTES = 8_907_127;
/** The minified names in that module. */
const IMPORTS = "a";
const EXPORTS = { table: "QB", saveStack: "KB", restoreStack: "IB", setThrew: "GB" };
/** Emscripten's `invoke_…` functions begin like this. */
const INVOKE = /^function [\w$]+\([\w$,]+\)\{var [\w$]+=a\(\);try\{(?:return )?s\(r\)\(/;

const SECTION = { type: 1, import: 2, function: 3, table: 4, export: 7, code: 10 };
const KIND = { function: 0, table: 1, tag: 4 };
const TYPE = { i32: 0x7f, i64: 0x7e, f32: 0x7d, f64: 0x7c, funcref: 0x70, externref: 0x6f };
const OP = { try: 0x06, catch: 0x07, end: 0x0b, call: 0x10, callIndirect: 0x11, get: 0x20, set: 0x21 };
const RETURN = 0x0f;
const TAIL_CALL_INDIRECT = 0x13;
const I32_CONST = 0x41;
const NO_RESULT = 0x40;
const ZEROS: Readonly<Record<number, Bytes>> = {
  [TYPE.i32]: [I32_CONST, 0],
  [TYPE.i64]: [0x42, 0],
  [TYPE.f32]: [0x43, 0, 0, 0, 0],
  [TYPE.f64]: [0x44, 0, 0, 0, 0, 0, 0, 0, 0],
};

type Bytes = readonly number[];
interface Signature {
  readonly parameters: Bytes;
  readonly results: Bytes;
}
/** The first parameter is the callee's index in the table. */
interface Invoke extends Signature {
  readonly name: string;
}

/** Runs `load`, which may instantiate Binaryen. Returns whether it did, beside its result. */
export async function withDirectCalls<Loaded>(
  load: () => Promise<Loaded>,
): Promise<{ readonly loaded: Loaded; readonly isDirect: boolean }> {
  // Binaryen's loader has no option for its imports.
  const { instantiate } = WebAssembly;
  let isDirect = false;
  const intercept = (source: BufferSource, imports?: WebAssembly.Imports) => {
    const isBinaryen = source instanceof Uint8Array && source.length === MODULE_BYTES;
    if (!isBinaryen || !imports || !("JSTag" in WebAssembly)) return instantiate(source, imports);
    isDirect = true;
    return instantiateDirect(source as Uint8Array<ArrayBuffer>, imports, instantiate);
  };
  Object.assign(WebAssembly, { instantiate: intercept });
  try {
    return { loaded: await load(), isDirect };
  } finally {
    Object.assign(WebAssembly, { instantiate });
  }
}

async function instantiateDirect(
  wasm: Uint8Array<ArrayBuffer>,
  imports: WebAssembly.Imports,
  instantiate: typeof WebAssembly.instantiate,
): Promise<WebAssembly.WebAssemblyInstantiatedSource> {
  const given = imports[IMPORTS] ?? {};
  const invokes = importsOf(wasm).filter(({ name }) => INVOKE.test(String(given[name])));
  const { table, ...forwarders } = exportsOf(forwardersFor(invokes));
  const binaryen = await instantiate(wasm, { [IMPORTS]: { ...given, ...forwarders } });
  const { exports } = binaryen.instance;
  const recover = (error: object, stackPointer: number): void => {
    (exports[EXPORTS.restoreStack] as (to: number) => void)(stackPointer);
    // Only an exception of C++ has no name.
    if ("name" in error) throw error;
    (exports[EXPORTS.setThrew] as (threw: number, value: number) => void)(1, 0);
  };
  const guards = exportsOf(guardsFor(invokes), {
    table: exports[EXPORTS.table],
    saveStack: exports[EXPORTS.saveStack],
    recover,
    tag: Reflect.get(WebAssembly, "JSTag"),
  });
  for (const [index, { name }] of invokes.entries()) (table as WebAssembly.Table).set(index, guards[name]);
  return binaryen;
}

function exportsOf(wasm: Bytes, imports: object = {}): WebAssembly.Exports {
  const module = new WebAssembly.Module(Uint8Array.from(wasm));
  return new WebAssembly.Instance(module, { "": imports as WebAssembly.ModuleImports }).exports;
}

/** Binaryen's module begins with its types and its imports, and it imports only functions. */
function importsOf(wasm: Uint8Array): Invoke[] {
  let at = 8;
  const number = (): number => {
    const { value, end } = readUnsigned(wasm, at);
    at = end;
    return value;
  };
  const list = <Item>(read: () => Item): Item[] => Array.from({ length: number() }, read);
  const section = <Item>(read: () => Item): Item[] => {
    at = readUnsigned(wasm, at + 1).end;
    return list(read);
  };
  const byte = (): number => wasm[at++] as number;
  const types = section(() => ({ form: byte(), parameters: list(byte), results: list(byte) }));
  return section(() => {
    list(byte);
    const name = String.fromCharCode(...list(byte));
    byte();
    return { name, ...(types[number()] as Signature) };
  });
}

function forwardersFor(invokes: readonly Invoke[]): Bytes {
  const bodyOf = ({ parameters }: Invoke, index: number): Bytes => [
    0,
    ...parameters.flatMap((_, at) => [OP.get, at]),
    ...[I32_CONST, ...signed(index), TAIL_CALL_INDIRECT, ...unsigned(index), 0, OP.end],
  ];
  return moduleOf([
    [SECTION.type, invokes.map(typeOf)],
    [SECTION.function, invokes.map((_, index) => unsigned(index))],
    [SECTION.table, [[TYPE.funcref, 0, ...unsigned(invokes.length)]]],
    [SECTION.export, [...exported(invokes, 0), [...nameOf("table"), KIND.table, 0]]],
    [SECTION.code, invokes.map((one, index) => sized(bodyOf(one, index)))],
  ]);
}

function guardsFor(invokes: readonly Invoke[]): Bytes {
  // The functions that it imports have the indices 0 and 1, and their types come first.
  const own: readonly Signature[] = [
    { parameters: [], results: [TYPE.i32] },
    { parameters: [TYPE.externref, TYPE.i32], results: [] },
    { parameters: [TYPE.externref], results: [] },
  ];
  const callees = invokes.map(({ parameters, results }) => ({ parameters: parameters.slice(1), results }));
  const bodyOf = ({ parameters, results }: Invoke, index: number): Bytes => {
    const stackPointer = parameters.length;
    return [
      ...[1, 1, TYPE.i32],
      ...[OP.call, 0, OP.set, stackPointer, OP.try, NO_RESULT],
      ...parameters.slice(1).flatMap((_, at) => [OP.get, at + 1]),
      ...[OP.get, 0, OP.callIndirect, ...unsigned(own.length + invokes.length + index), 0, RETURN],
      ...[OP.catch, 0, OP.get, stackPointer, OP.call, 1, OP.end],
      ...results.flatMap((type) => ZEROS[type] as Bytes),
      OP.end,
    ];
  };
  const imported = (name: string, ...what: Bytes): Bytes => [...nameOf(""), ...nameOf(name), ...what];
  const imports = [
    imported("saveStack", KIND.function, 0),
    imported("recover", KIND.function, 1),
    imported("tag", KIND.tag, 0, 2),
    imported("table", KIND.table, TYPE.funcref, 0, 0),
  ];
  return moduleOf([
    [SECTION.type, [...own, ...invokes, ...callees].map(typeOf)],
    [SECTION.import, imports],
    [SECTION.function, invokes.map((_, index) => unsigned(own.length + index))],
    [SECTION.export, exported(invokes, 2)],
    [SECTION.code, invokes.map((one, index) => sized(bodyOf(one, index)))],
  ]);
}

/** WebAssembly core specification, 5.5. */
function moduleOf(sections: readonly (readonly [id: number, entries: readonly Bytes[]])[]): Bytes {
  const encoded = sections.map(([id, entries]) => [
    id,
    ...sized([...unsigned(entries.length), ...entries.flat()]),
  ]);
  return [...Buffer.from("\0asm"), 1, 0, 0, 0, ...encoded.flat()];
}

function exported(invokes: readonly Invoke[], firstIndex: number): Bytes[] {
  return invokes.map(({ name }, index) => [...nameOf(name), KIND.function, ...unsigned(firstIndex + index)]);
}

function typeOf({ parameters, results }: Signature): Bytes {
  return [0x60, ...sized(parameters), ...sized(results)];
}

function nameOf(name: string): Bytes {
  return sized([...Buffer.from(name)]);
}

function sized(bytes: Bytes): Bytes {
  return [...unsigned(bytes.length), ...bytes];
}
