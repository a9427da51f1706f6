/** Reads the calls of an app from the compiler's text before optimization, which names every function. */
import { isOwn } from "./source-map.ts";

export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

export interface Call {
  /** A function's name with its `$`, or the type of an indirect call. */
  readonly callee: string;
  readonly isIndirect: boolean;
  /** The innermost expression of the app's own source that contains the call. */
  readonly place: Place | undefined;
  /** The operands that are constants. A function that is passed as a value is one: its address. */
  readonly constants: number[];
}

export interface Listing {
  readonly calls: ReadonlyMap<string, readonly Call[]>;
  readonly exports: ReadonlyMap<string, string>;
  /** The functions that can be called indirectly, in the order of the table. */
  readonly table: readonly { readonly name: string; readonly type: string; readonly address?: number }[];
}

const NAME = String.raw`\$(?:"[^"]+"|[^\s)]+)`;
const FUNCTION = new RegExp(String.raw`^ \(func (${NAME})(.*)`);
const EXPORT = new RegExp(String.raw`^ \(export "([^"]+)" \(func (${NAME})\)`);
const CALL = new RegExp(String.raw`\(call (${NAME})|\(call_indirect .*?\(type (\$[^\s)]+)\)`);
/** A function as a value is an object of 8 bytes that holds its index in the table, behind a header. */
const FUNCTION_OBJECT = /^ \(data \S+ \(i32\.const (\d+)\) "\\1c(?:\\00){11}(.+)"\)/;
const OBJECT_HEADER_BYTES = 20;

export function readListing(text: string): Listing {
  const calls = new Map<string, Call[]>();
  const exports = new Map<string, string>();
  const types = new Map<string, string>();
  const objects: { readonly address: number; readonly index: number }[] = [];
  let tableNames: readonly string[] = [];
  let current: Call[] = [];
  let annotated: Place | undefined;
  /** The expressions that are open, by their indentation. */
  const open: { place: Place | undefined; call: Call | undefined }[] = [];
  for (const line of text.split("\n")) {
    const depth = line.length - line.trimStart().length;
    if (line.startsWith(";;@", depth)) annotated = placeOf(line);
    else if (depth === 1) {
      const [, name, rest = ""] = FUNCTION.exec(line) ?? /^ \(type (\S+) \(func(.*)/.exec(line) ?? [];
      if (name !== undefined) types.set(name, typeOf(rest));
      if (line.startsWith(" (func ")) {
        current = [];
        calls.set(name as string, current);
      }
      const exported = EXPORT.exec(line);
      if (exported) exports.set(exported[1] as string, exported[2] as string);
      if (line.startsWith(" (elem "))
        tableNames = line.slice(line.indexOf(")")).match(new RegExp(NAME, "g")) ?? [];
      objects.push(...functionObject(line));
      annotated = undefined;
    } else if (line[depth] === "(") {
      const parent = open[depth - 1];
      const place = annotated ?? parent?.place;
      const [found, callee, type = ""] = CALL.exec(line) ?? [];
      const call = found && {
        callee: callee ?? types.get(type) ?? "",
        isIndirect: !callee,
        place,
        constants: [],
      };
      if (call) current.push(call);
      if (line.startsWith("(i32.const ", depth))
        parent?.call?.constants.push(Number(/-?\d+(?=\))/.exec(line)));
      open[depth] = { place, call: call || undefined };
    }
  }
  const table = tableNames.map((name, at) => {
    const [object, another] = objects.filter(({ index }) => index === at + 1);
    return { name, type: types.get(name) ?? "", ...(object && !another && { address: object.address }) };
  });
  return { calls, exports, table };
}

/** Returns the address at which the static data ends, or 0 if nothing allocates. */
export function dataEndIn(text: string): number {
  return Number(/\(global \$~lib\/memory\/__heap_base i32 \(i32\.const (\d+)/.exec(text)?.[1] ?? 0);
}

function placeOf(annotation: string): Place | undefined {
  const [, file, line, column] = /;;@ (.+):(\d+):(\d+)/.exec(annotation) ?? [];
  return file !== undefined && isOwn(file) ? { file, line: Number(line), column: Number(column) } : undefined;
}

/** `(param $0 i32) (param $1 f64) (result i32)` and `(param i32 f64) (result i32)` are the same type. */
function typeOf(signature: string): string {
  return (signature.replace(/\$[^\s)]+/g, "").match(/\b(?:[if]\d\d|result)\b/g) ?? []).join(" ");
}

function functionObject(line: string): { address: number; index: number }[] {
  const [, at, escaped = ""] = FUNCTION_OBJECT.exec(line) ?? [];
  const bytes = (escaped.match(/\\[0-9a-f]{2}|\\?./g) ?? []).map(byteOf);
  const [, size, index, environment] = [0, 4, 8, 12].map((from) =>
    bytes.slice(from, from + 4).reduceRight((word, byte) => word * 256 + byte, 0),
  );
  return size === 8 && environment === 0
    ? [{ address: Number(at) + OBJECT_HEADER_BYTES, index: index ?? 0 }]
    : [];
}

function byteOf(escaped: string): number {
  if (escaped.length === 3) return Number.parseInt(escaped.slice(1), 16);
  return { "\\t": 9, "\\n": 10, "\\r": 13 }[escaped] ?? escaped.charCodeAt(escaped.length - 1);
}
