/**
 * Makes a program of compare.ts show the line of each error that it catches. On a board, that is the line which the record of a
 * crash would have. In Node, it is the first line of the error's stack. Each has its own version of the file `line.ts`.
 */
import { writeFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { basename, join, relative } from "node:path";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { LINES_BEFORE } from "./node-context.ts";

const PRIMITIVES = join(import.meta.dirname, "../../../firmware/typescript/library/primitives");

/** Every line keeps its number. */
export function withLineNotes(source: string): string {
  const noting = source
    .replaceAll("catch {", "catch (ignored) {")
    .replace(/catch \((\w+)\) \{/g, "$& noteLine($1);");
  return `import { noteLine } from "./line.ts"; ${noting}`;
}

export function writeLineNotes(folder: string, runner: "node" | "board"): void {
  const note =
    runner === "node"
      ? 'if (Error.isError(error)) lines.push("stack " + error.stack);'
      : 'const site = currentSite() & 0xffff; if (error instanceof Error) lines.push("site " + site);';
  const primitives = relative(folder, PRIMITIVES).replaceAll("\\", "/");
  writeFileSync(
    join(folder, "line.ts"),
    `import { lines } from "./show.ts";${runner === "node" ? "" : ` import { currentSite } from "${primitives}";`}
export function noteLine(error: unknown): void { ${note} }\n`,
  );
}

/** `sourceMap` is that of the script that has run in a `NodeContext`. */
export function lineInNode(shown: string, sourceMap: string): string {
  if (!shown.startsWith("stack ")) return shown;
  const map = new SourceMap(JSON.parse(sourceMap));
  const places = [...shown.matchAll(/evalmachine\.<anonymous>:(\d+):(\d+)/g)].map(([, line, column]) => {
    const entry = map.findEntry(Number(line) - 1 - LINES_BEFORE, Number(column) - 1);
    return "originalSource" in entry ? `${basename(entry.originalSource)}:${entry.originalLine + 1}` : "";
  });
  return `thrown at ${places.find((place) => /^(cases|show)\.ts:/.test(place))}`;
}

/** A process of Node loads the files themselves, so its stacks name them. */
export function lineInProcess(shown: string): string {
  return shown.startsWith("stack ") ? `thrown at ${/\b(cases|show)\.ts:\d+/.exec(shown)?.[0]}` : shown;
}

export function lineOnBoard(shown: string, { lines }: BuiltApp): string {
  let line = Number(/^site (\d+)$/.exec(shown)?.[1]);
  for (const [file, count] of lines?.siteFiles ?? []) {
    if (line <= count) return `thrown at ${line === 0 ? undefined : `${basename(file)}:${line}`}`;
    line -= count;
  }
  return shown;
}
