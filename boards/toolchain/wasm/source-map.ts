/** From an offset in an app's WebAssembly to function and line, through the compiler's source map. */
import { SourceMap, type SourceMapPayload } from "node:module";

/** The lines that a function is written on. */
export interface Declared {
  readonly name: string;
  readonly file: string;
  readonly first: number;
  readonly last: number;
}
export interface SourceLines {
  readonly files: readonly string[];
  readonly mappings: string;
  readonly functions: readonly Declared[];
  /** An app in TypeScript numbers the lines of these files in a row. Each has its count of lines. */
  readonly siteFiles?: readonly (readonly [file: string, lines: number])[];
}
export interface SourceFrame {
  /** The compiler's name, with its path. */
  readonly name: string;
  /** Unknown for a function that the optimizer has put the frame before it into. */
  readonly place?: { readonly file: string; readonly line: number };
}

export interface AscRange {
  readonly start: number;
  readonly end: number;
  readonly source: { readonly normalizedPath: string; lineAt(position: number): number };
}
/** The functions and classes that AssemblyScript has compiled, by their names. */
export type AscInstances = ReadonlyMap<
  string,
  { readonly name: string; readonly declaration?: { readonly body?: unknown; readonly range: AscRange } }
>;

/** What an indirect call names as its callee. Stored releases contain this text. */
export const ANY_FUNCTION = "*";

export const MAP_URL = "map";
const URL_SECTION = Buffer.from(`\x00\x15\x10sourceMappingURL\x03${MAP_URL}`);

/** Drops the last section, which says where the map is: it travels beside the module. */
export function withoutMapUrl(wasm: Uint8Array): Uint8Array {
  return URL_SECTION.equals(wasm.subarray(-URL_SECTION.length))
    ? wasm.subarray(0, -URL_SECTION.length)
    : wasm;
}

/** Makes the mappings when they are first read. Most drafts are replaced before anything asks for a line. */
export function lazyLines(
  files: readonly string[],
  functions: readonly Declared[],
  make: () => string,
): SourceLines {
  let mappings: string | undefined;
  return {
    files,
    functions,
    get mappings() {
      mappings ??= make();
      return mappings;
    },
  };
}

export function declaredFunctions(instances: AscInstances): readonly Declared[] {
  return [...instances].flatMap(([name, { declaration }]) => {
    if (!declaration?.body) return [];
    const { source, start, end } = declaration.range;
    return { name, file: source.normalizedPath, first: source.lineAt(start), last: source.lineAt(end) };
  });
}

/** Whether the app's author wrote a file or a function. The compiler puts all packages under `~lib/`. */
export function isOwn(name: string): boolean {
  return !/^(start:)?~lib\//.test(name);
}

/** Returns a function that gives the source file of an instruction. */
export function fileLocator(lines: SourceLines | undefined): (at: number) => string | undefined {
  const locate = locator({ names: [], ...(lines && { lines }) });
  return (at) => locate(0, at)[0]?.place?.file;
}

/** Gives the frames of an instruction, innermost first: two where the optimizer has inlined a function. */
export function locator(app: {
  readonly names: readonly string[];
  readonly lines?: SourceLines | undefined;
}) {
  const { files = [], functions = [] } = app.lines ?? {};
  let map: SourceMap | undefined;
  const byFile = Map.groupBy(
    functions.toSorted((a, b) => a.last - a.first - (b.last - b.first)),
    ({ file }) => file,
  );
  return (functionIndex: number, at: number): readonly SourceFrame[] => {
    const name = app.names[functionIndex] ?? "";
    map ??= new SourceMap({
      version: 3,
      sources: [...files],
      mappings: app.lines?.mappings ?? "",
    } as SourceMapPayload);
    const entry = map.findEntry(0, at);
    if (!("originalSource" in entry) || entry.originalSource === undefined) return [{ name }];
    const place = { file: entry.originalSource, line: entry.originalLine + 1 };
    const written = byFile
      .get(place.file)
      ?.find(({ first, last }) => first <= place.line && place.line <= last);
    if (written === undefined || shortName(written.name) === shortName(name)) return [{ name, place }];
    return [{ name: written.name, place }, { name }];
  };
}

/** `~lib/array/Array<u8>#push` is Array.push. */
export function shortName(name: string): string {
  return name
    .replace(/<.*>/, "")
    .replace(/^.*\//, "")
    .replace(/#([gs]et:)?/, ".");
}
