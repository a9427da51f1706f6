/**
 * Takes its line from each call that may stand for several lines. The optimizer makes one call of those in
 * `if (isLow) start(1); else start(2);`, and merges equal functions. The source map then has one of the lines, and a crash
 * would name it for all. A call keeps its line only if no other line has lost its call of the same function.
 */
import { decode as decodeMappings, encode } from "@jridgewell/sourcemap-codec";
import { decode, flatten } from "../back-end/decode.ts";
import { readListing } from "../wasm/listing.ts";
import { isOwn, type SourceLines } from "../wasm/source-map.ts";

/** `text` is the listing before optimization. */
export function withoutMergedCalls(
  {
    wasm,
    names,
    lines,
  }: {
    readonly wasm: Uint8Array<ArrayBuffer>;
    readonly names: readonly string[];
    readonly lines: SourceLines;
  },
  text: string,
): SourceLines {
  // The map of a module has one line, whose columns are offsets in bytes. A segment lasts until the next one begins.
  const [segments = []] = decodeMappings(lines.mappings);
  const offsets = decode(wasm)
    .functions.flatMap(({ body }) => flatten(body))
    .flatMap((node) => (node.op === "call" && isOwn(names[node.index] ?? "") ? node.at : []))
    .sort((a, b) => a - b);
  let next = 0;
  const calling = segments.filter((_, index) => {
    const first = next;
    while ((offsets[next] ?? Infinity) < (segments[index + 1]?.[0] ?? Infinity)) next += 1;
    return next > first;
  });
  const calls = Map.groupBy(calling, ([, file = -1, line = 0]) => `${lines.files[file]}:${line + 1}`);
  const before = [...readListing(text).calls.values()].flat();
  for (const [callee, all] of Map.groupBy(before, ({ callee }) => callee)) {
    const places = all.flatMap(({ place }) => (place ? `${place.file}:${place.line}` : []));
    if (!isOwn(callee.replace(/^\$"?/, "")) || places.every((place) => calls.has(place))) continue;
    for (const segment of places.flatMap((place) => calls.get(place) ?? [])) segment.splice(1);
  }
  return { ...lines, mappings: encode([segments]) };
}
