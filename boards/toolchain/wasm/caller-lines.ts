/**
 * Gives library code the line of the app that calls it. The optimizer copies a function that has one caller
 * into that caller, and the source map then knows only the library's line, such as staticarray.ts:78. So
 * before optimization, each library function that only one line of the app reaches is moved to that line.
 */
import { type Listing, type Place, readListing } from "./listing.ts";
import { isOwn } from "./source-map.ts";

interface Source {
  readonly normalizedPath: string;
  readonly debugInfoIndex: number;
  readonly text: string;
  lineAt(position: number): number;
}
interface Range {
  readonly source: Source;
  readonly start: number;
  readonly end: number;
}

/** The part of the compiler's program that is used here. Functions and expressions are addresses. */
export interface LocatedProgram {
  readonly sources: readonly Source[];
  readonly instancesByName: ReadonlyMap<
    string,
    { ref?: number; debugLocations?: ReadonlyMap<number, Range> }
  >;
  readonly module: {
    getFunction(name: string): number;
    setDebugLocation(one: number, expression: number, file: number, line: number, column: number): void;
  };
}

export function moveLibraryLinesToCallers(program: LocatedProgram, text: string): void {
  const places = onlyCallingPlaces(readListing(text));
  const files = new Map(program.sources.map((source) => [source.normalizedPath, source.debugInfoIndex]));
  for (const [name, { ref, debugLocations }] of program.instancesByName) {
    if (!ref || debugLocations === undefined || program.module.getFunction(name) !== ref) continue;
    let place = places.get(`$${name}`) ?? places.get(`$"${name}"`) ?? undefined;
    // The compiler notes an expression behind its parts, so code of an @inline function precedes its call.
    for (const [expression, { source, start, end }] of [...debugLocations].reverse()) {
      if (isOwn(source.normalizedPath))
        place = { file: source.normalizedPath, line: source.lineAt(start), column: 1 };
      // The watched form recognises a bounds check by its file.
      else if (place !== undefined && !/^<u32>index >= /.test(source.text.slice(start, end)))
        program.module.setDebugLocation(
          ref,
          expression,
          files.get(place.file) ?? 0,
          place.line,
          place.column - 1,
        );
    }
  }
}

/** Finds the library functions that exactly one line of the app reaches, and nothing else. */
function onlyCallingPlaces({ calls, exports, table }: Listing): ReadonlyMap<string, Place | null> {
  /** Null stands for several. */
  const places = new Map<string, Place | null>();
  const reach = (name: string, place: Place | null): void => {
    const known = places.get(name);
    if (isOwn(name.replace(/^\$"?/, "")) || known === null) return;
    if (known !== undefined && known.file === place?.file && known.line === place.line) return;
    const joined = known === undefined ? place : null;
    places.set(name, joined);
    for (const call of calls.get(name) ?? []) if (!call.isIndirect) reach(call.callee, joined);
  };
  for (const name of [...exports.values(), ...table.map(({ name }) => name)]) reach(name, null);
  for (const [name, all] of calls)
    if (isOwn(name.replace(/^\$"?/, "")))
      for (const call of all) if (!call.isIndirect) reach(call.callee, call.place ?? null);
  return places;
}
