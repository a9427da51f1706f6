/** Rewrites what AssemblyScript says about the translation, so that it speaks of the app's own source. */
import { decode, encode, type SourceMapSegment } from "@jridgewell/sourcemap-codec";
import type { SourceLines } from "../source-map.ts";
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
    const own = name.replace(/^start:/, "");
    if (!`${own}/`.startsWith(prefix)) return name === "~start" ? "~lib/start" : name;
    return translation.functions[own.slice(prefix.length)]?.name ?? `~lib/${own}`;
  });
}

export function originalLines(lines: SourceLines, { file, translation }: Generated): SourceLines {
  const generatedAt = lines.files.indexOf(file);
  const files = lines.files.map((one) => (one === file ? GENERATED_FILE : one));
  const moved = (segment: SourceMapSegment): SourceMapSegment => {
    const origin = segment[1] === generatedAt ? translation.origins[segment[2] as number] : undefined;
    if (!origin) return segment;
    const [path, line, column] = origin;
    return [segment[0], files.includes(path) ? files.indexOf(path) : files.push(path) - 1, line, column];
  };
  const mappings = encode(decode(lines.mappings).map((segments) => segments.map(moved)));
  const functions = [
    ...lines.functions.filter((one) => one.file !== file),
    ...Object.values(translation.functions),
  ];
  return { files, mappings, functions };
}
