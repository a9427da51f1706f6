/**
 * The rehearsal form of an app, which the build runs once to check setup(). It is the compiler's output
 * before optimization, so every call is still on the stack with its own line. It also has one more import,
 * through which the SDK and the allocator announce what the system would never see.
 */
import { MAP_URL, type SourceLines, withoutMapUrl } from "../wasm/source-map.ts";

export interface RehearsalForm {
  /** A watched form (../watched/form.ts). */
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly names: readonly string[];
  readonly lines?: SourceLines;
}

/** The part of Binaryen's module that is used here. Functions and expressions are addresses. */
export interface BinaryenModule {
  getFunction(name: string): number;
  removeFunction(name: string): void;
  addFunction(name: string, parameters: number, result: number, locals: number[], body: number): number;
  addFunctionImport(name: string, from: string, importName: string, parameters: number, result: number): void;
  nop(): number;
  block(name: null, children: number[]): number;
  call(name: string, operands: number[], result: number): number;
  readonly i32: { const(value: number): number };
  readonly local: { get(index: number, type: number): number };
  emitBinary(mapUrl: string): { readonly binary: Uint8Array; readonly sourceMap: string };
}
export interface Binaryen {
  readonly none: number;
  readonly i32: number;
  createType(types: number[]): number;
  readonly Function: { getBody(one: number): number; setBody(one: number, body: number): void };
}

export const ANNOUNCE_IMPORT = "announce";
/** Announces the heap's new end. The other kinds are in firmware/sdk/announce.ts. */
export const HEAP_GROWS = 0;
export const ANNOUNCE = "~lib/tardigrade/firmware/sdk/announce/announce";
const GROW_HEAP = "~lib/rt/stub/maybeGrowMemory";

/** The names of a module's functions, in their order. */
export type FunctionNames = Record<"imported" | "defined", readonly string[]>;

export function functionNamesIn(listing: string): FunctionNames {
  const named = (pattern: RegExp) => [...listing.matchAll(pattern)].map(([, name]) => name as string);
  return {
    imported: named(/^ \(import .*\(func \$([^\s)]+)/gm),
    defined: named(/^ \(func \$("[^"]+"|[^\s)]+)/gm),
  };
}

/** A draft without announcements is its own rehearsal form. */
export function hasAnnouncements(module: BinaryenModule): boolean {
  return [ANNOUNCE, GROW_HEAP].some((name) => module.getFunction(name) !== 0);
}

/** Changes the module, emits it, and changes it back. */
export function emitRehearsal(
  module: BinaryenModule,
  binaryen: Binaryen,
  { imported, defined }: FunctionNames,
) {
  const { none, i32, Function: functions } = binaryen;
  const parameters = binaryen.createType([i32, i32]);
  const isAnnounced = module.getFunction(ANNOUNCE) !== 0;
  module.removeFunction(ANNOUNCE);
  module.addFunctionImport(ANNOUNCE, "tardi", ANNOUNCE_IMPORT, parameters, none);
  const grow = module.getFunction(GROW_HEAP);
  const growBody = grow && functions.getBody(grow);
  const announcement = module.call(ANNOUNCE, [module.i32.const(HEAP_GROWS), module.local.get(0, i32)], none);
  if (grow) functions.setBody(grow, module.block(null, [announcement, growBody]));
  const { binary, sourceMap } = module.emitBinary(MAP_URL);
  if (grow) functions.setBody(grow, growBody);
  module.removeFunction(ANNOUNCE);
  if (isAnnounced) module.addFunction(ANNOUNCE, parameters, none, [], module.nop());
  const { sources: files, mappings } = JSON.parse(sourceMap) as { sources: string[]; mappings: string };
  return {
    wasm: new Uint8Array(withoutMapUrl(binary)),
    names: [...imported, ANNOUNCE, ...defined.filter((name) => name !== ANNOUNCE)],
    lines: { files, mappings, functions: [] },
  };
}
