/** Rewrites what AssemblyScript says about the translation, so that it speaks of the app's own source. */
import { decode, encode, type SourceMapSegment } from "@jridgewell/sourcemap-codec";
import { lazyLines, type SourceLines } from "../wasm/source-map.ts";
import type { Translation } from "./translate.ts";

export interface Generated {
  /** The path that the translation was compiled under. */
  readonly file: string;
  readonly translation: Translation;
}

/** Generated code that stands for no line of the source counts as part of the library. */
const GENERATED_FILE = "~lib/tardigrade/generated.ts";

export function originalNames(names: readonly string[], { file, translation }: Generated): readonly string[] {
  const prefix = `${file.replace(/\.ts$/, "")}/`;
  return names.map((name) => {
    // The optimizer gives such a name to the code that it has merged from several functions.
    if (name.startsWith("byn$")) return `~lib/${name}`;
    const own = name.replace(/^start:/, "");
    if (!`${own}/`.startsWith(prefix)) return name === "~start" ? "~lib/start" : name;
    return translation.functions[own.slice(prefix.length)]?.name ?? `~lib/${own}`;
  });
}

export function originalLines(lines: SourceLines, { file, translation }: Generated): SourceLines {
  const generatedAt = lines.files.indexOf(file);
  const files = lines.files.map((one) => (one === file ? GENERATED_FILE : one));
  const indexes = new Map(files.map((path, at) => [path, at]));
  for (const origin of translation.origins)
    if (origin && !indexes.has(origin[0])) indexes.set(origin[0], files.push(origin[0]) - 1);
  const moved = (segment: SourceMapSegment): SourceMapSegment => {
    const origin = segment[1] === generatedAt ? translation.origins[segment[2] as number] : undefined;
    if (!origin) return segment;
    const [path, line, column] = origin;
    return [segment[0], indexes.get(path) as number, line, column];
  };
  const functions = [
    ...lines.functions.filter((one) => one.file !== file),
    ...Object.values(translation.functions),
  ];
  const mappings = (): string => encode(decode(lines.mappings).map((segments) => segments.map(moved)));
  return Object.assign(lazyLines(files, functions, mappings), { siteFiles: translation.siteFiles });
}
