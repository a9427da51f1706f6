/**
 * Turns the counters that V8 has written (NODE_V8_COVERAGE) into the lines of our sources that ran. Node only
 * blanks out types, so positions in a source file hold. Those in a bundle go through its source map.
 */
import { existsSync, globSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { decode } from "@jridgewell/sourcemap-codec";
import ts from "typescript";

/** Where a statement, or the expression of an arrow function, begins. */
interface Point {
  readonly offset: number;
  readonly line: number;
  readonly column: number;
  hasRun: boolean;
}

/** A function. V8 lets it begin somewhere from `start` to before `bodyStart`. */
interface Scope {
  readonly start: number;
  readonly bodyStart: number;
  readonly points: Point[];
}

/** Returns the lines that have something to run, counted from 1. */
export function executableLines(path: string): Set<number> {
  return new Set(scopesOf(path).flatMap(({ points }) => points.map(({ line }) => line + 1)));
}

/** Returns the lines that ran in any process or thread, by the absolute path of their source. */
export function executedLines(folder: string, isWanted: (path: string) => boolean): Map<string, Set<number>> {
  const scripts = new Map<string, readonly Scope[] | undefined>();
  for (const name of globSync("*.json", { cwd: folder }))
    for (const { url, functions } of resultsIn(join(folder, name))) {
      if (!url.startsWith("file:") || url.includes("/node_modules/")) continue;
      if (!scripts.has(url)) {
        const path = fileURLToPath(url);
        scripts.set(url, isWanted(path) || existsSync(`${path}.map`) ? scopesOf(path) : undefined);
      }
      const scopes = scripts.get(url);
      if (scopes !== undefined) mark(scopes, functions);
    }
  const lines = new Map<string, Set<number>>();
  for (const [url, scopes] of scripts) {
    const ran = scopes?.flatMap(({ points }) => points.filter(({ hasRun }) => hasRun)) ?? [];
    for (const [path, line] of inSources(fileURLToPath(url), ran))
      if (isWanted(path)) lines.set(path, (lines.get(path) ?? new Set<number>()).add(line + 1));
  }
  return lines;
}

function resultsIn(path: string): readonly Profiler.ScriptCoverage[] {
  try {
    return JSON.parse(readFileSync(path, "utf8")).result;
  } catch {
    // The process was killed while it wrote.
    return [];
  }
}

/** A function counts only for its own statements, because V8 may leave out inner ones that did not run. */
function mark(scopes: readonly Scope[], functions: readonly Profiler.FunctionCoverage[]): void {
  const called = functions.filter(
    ({ functionName, ranges, isBlockCoverage }) =>
      isBlockCoverage && !functionName.startsWith("<") && ranges.some(({ count }) => count > 0),
  );
  const found = called.map(({ functionName, ranges: [whole] }) => {
    const at = whole?.startOffset ?? 0;
    return at === 0 && functionName === ""
      ? scopes[0]
      : scopes.findLast(({ start, bodyStart }) => start <= at && at < bodyStart);
  });
  // Vite has rewritten this script for a test with mocks, so its positions are not those of the file.
  if (found.includes(undefined)) return;
  for (const [index, { ranges }] of called.entries())
    for (const point of found[index]?.points ?? []) {
      const { offset } = point;
      point.hasRun ||= Boolean(
        ranges.findLast((range) => range.startOffset <= offset && offset < range.endOffset)?.count,
      );
    }
}

/** The first scope is the module's top level. */
function scopesOf(path: string): Scope[] {
  const file = ts.createSourceFile(path, readFileSync(path, "utf8"), ts.ScriptTarget.Latest);
  const top: Scope = { start: 0, bodyStart: 0, points: [] };
  const scopes = [top];
  const add = (node: ts.Node, { points }: Scope): void => {
    const offset = node.getStart(file);
    const { line, character: column } = file.getLineAndCharacterOfPosition(offset);
    points.push({ offset, line, column, hasRun: false });
  };
  const visit = (node: ts.Node, outer: Scope): void => {
    if (
      ts.canHaveModifiers(node) &&
      node.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.DeclareKeyword)
    )
      return;
    if (node.kind >= ts.SyntaxKind.FirstStatement && node.kind <= ts.SyntaxKind.LastStatement)
      add(node, outer);
    const body = ts.isFunctionLike(node) ? (node as ts.FunctionLikeDeclaration).body : undefined;
    const scope = body ? { start: node.getStart(file), bodyStart: body.getStart(file), points: [] } : outer;
    if (body !== undefined) scopes.push(scope);
    if (body !== undefined && !ts.isBlock(body)) add(withoutParentheses(body), scope);
    ts.forEachChild(node, (child) => visit(child, scope));
  };
  visit(file, top);
  return scopes;
}

/** A bundler drops them, so no source map leads to their line. */
function withoutParentheses(node: ts.Node): ts.Node {
  return ts.isParenthesizedExpression(node) ? withoutParentheses(node.expression) : node;
}

function inSources(path: string, points: readonly Point[]): (readonly [path: string, line: number])[] {
  if (!existsSync(`${path}.map`)) return points.map(({ line }) => [path, line]);
  const { sources, mappings } = JSON.parse(readFileSync(`${path}.map`, "utf8"));
  const rows = decode(mappings);
  return points.flatMap(({ line, column }) => {
    const [, source, sourceLine = 0] = rows[line]?.find(([at]) => at >= column) ?? [];
    return source === undefined ? [] : [[resolve(dirname(path), sources[source]), sourceLine] as const];
  });
}
