/**
 * Puts a call of `$hit(id)` before every statement of every function, and gives braces to a branch that has
 * none. AssemblyScript has TypeScript's syntax, so TypeScript parses it. `$hit` is an import of the compiled
 * module, so the layout of its memory stays as it is. Line numbers stay too.
 */
import ts from "typescript";

export interface CountedSource {
  readonly text: string;
  /** The file's counters have consecutive ids. */
  readonly firstId: number;
  /** The line of each counter. */
  readonly lines: readonly number[];
}

const IMPORT = '@external("coverage", "hit") declare function $hit(id: i32): void; ';
const LIBRARY = "firmware/typescript/library/";
/** The library of apps in TypeScript reaches the import as one more primitive of their runtime. */
const HEADS: Readonly<Record<string, string>> = {
  "firmware/typescript-runtime/index.ts": IMPORT.replace("declare", "export declare"),
  [`${LIBRARY}primitives.d.ts`]: "export declare function $hit(id: i32): void; ",
};

/** `path` is relative to the repository. */
export function countedSource(path: string, plain: string, firstId: number): CountedSource {
  const lines: number[] = [];
  const text = instrument(plain, (line) => firstId + lines.push(line) - 1);
  const head = path.startsWith("firmware/typescript/")
    ? 'import { $hit } from "../library/primitives"; '
    : IMPORT;
  return { text: (HEADS[path] ?? (lines.length > 0 ? head : "")) + text, firstId, lines };
}

/** Makes each counter call the import only once, which is faster in code that runs millions of times. */
export function countingOnce({ text, firstId, lines }: CountedSource): string {
  const flags = lines.map((_, index) => `@lazy let $seen${firstId + index}: bool = false; `);
  return flags.join("") + text.replace(/\$hit\((\d+)\);/g, "if (!$$seen$1) { $$seen$1 = true; $& }");
}

function instrument(text: string, counterAt: (line: number) => number): string {
  const file = ts.createSourceFile("module.ts", text, ts.ScriptTarget.Latest, true);
  const insertions: { at: number; text: string }[] = [];
  const count = (node: ts.Node, before = ""): void => {
    const at = node.getStart(file);
    const id = counterAt(file.getLineAndCharacterOfPosition(at).line + 1);
    insertions.push({ at, text: `${before}$hit(${id}); ` });
  };
  const branch = (statement: ts.Statement | undefined): void => {
    if (statement === undefined || ts.isBlock(statement)) return;
    count(statement, "{ ");
    insertions.push({ at: statement.getEnd(), text: " }" });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isBlock(node) || ts.isCaseOrDefaultClause(node)) {
      for (const statement of node.statements) if (!ts.isBlock(statement)) count(statement);
    } else if (ts.isIfStatement(node)) {
      branch(node.thenStatement);
      branch(node.elseStatement);
    } else if (ts.isIterationStatement(node, false)) {
      branch(node.statement);
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  // From the end, so that places stay valid; of insertions at one place the later made stands inside.
  let result = text;
  const ordered = insertions.map((insertion, index) => ({ ...insertion, index }));
  for (const { at, text: added } of ordered.sort((a, b) => b.at - a.at || b.index - a.index)) {
    result = result.slice(0, at) + added + result.slice(at);
  }
  return result;
}
