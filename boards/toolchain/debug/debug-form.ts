/**
 * An app for a debugger: the watched form of a build with names, and a source map inside the module. V8 hands
 * that map to Chrome or VS Code, which turn a line of app.ts into an offset in the module.
 */
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { decode, encode } from "@jridgewell/sourcemap-codec";
import { type MeterFacts, meterFactsOf, watchedOffsets } from "../../simulators/virtual/meter.ts";
import type { BuiltApp } from "../build.ts";
import { customSection, unsigned } from "../wasm/edit.ts";
import { isOwn, shortName } from "../wasm/source-map.ts";

const FUNCTION_NAMES = 1;

/** A debugger can show locals only if the app was built with `isDebug`. */
export function debugForm({
  watched,
  lines,
}: {
  readonly watched: BuiltApp["watched"];
  readonly lines?: BuiltApp["lines"] | undefined;
}): Uint8Array<ArrayBuffer> {
  const { files = [], mappings = "" } = lines ?? {};
  const map = {
    version: 3,
    sources: files.map((file) => (isOwn(file) ? pathToFileURL(resolve(file)).href : `tardigrade:///${file}`)),
    sourcesContent: files.map((file) =>
      isOwn(file) && existsSync(file) ? readFileSync(file, "utf8") : null,
    ),
    // A debugger steps over the files of this list.
    ignoreList: files.flatMap((file, index) => (isOwn(file) ? [] : [index])),
    names: [],
    mappings: moved(mappings, meterFactsOf(new WebAssembly.Module(watched)) as MeterFacts),
  };
  const url = Buffer.from(
    `data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString("base64")}`,
  );
  const section = customSection(
    "sourceMappingURL",
    Buffer.concat([Uint8Array.from(unsigned(url.length)), url]),
  );
  return new Uint8Array(Buffer.concat([watched, section]));
}

/** An optimized build has no names in its module, so a debugger would show `$func173` (core specification, appendix 7.4.1). */
export function withFunctionNames(wasm: Uint8Array, names: readonly string[]): Uint8Array<ArrayBuffer> {
  const entries = names.flatMap((name, index) => {
    const bytes = Buffer.from(shortName(name));
    return [...unsigned(index), ...unsigned(bytes.length), ...bytes];
  });
  const content = [...unsigned(names.length), ...entries];
  const functions = Uint8Array.from([FUNCTION_NAMES, ...unsigned(content.length), ...content]);
  return new Uint8Array(Buffer.concat([wasm, customSection("name", functions)]));
}

/** Moves the map's offsets from the plain form to the watched one. */
function moved(mappings: string, facts: MeterFacts): string {
  const watchedOffset = watchedOffsets(facts);
  const lines = decode(mappings);
  // The map of a module has one line, whose columns are offsets in bytes.
  for (const segment of lines.flat()) segment[0] = watchedOffset(segment[0]);
  return encode(lines);
}
