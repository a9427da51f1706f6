/** The servers apply patterns to text from outside, so none may take more than linear time. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { analyse } from "scslre";
import ts from "typescript";
import { expect, test } from "vitest";
import { ROOT } from "../support/processes.ts";

/** These folders have tools that a person runs on their own files. */
const TOOLS = /^host.(?:ui|cli|develop|simulation)\b/;

function slowPatternsIn(source: string): string[] {
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isRegularExpressionLiteral(node)) {
      const end = node.text.lastIndexOf("/");
      if (analyse({ source: node.text.slice(1, end), flags: node.text.slice(end + 1) }).reports.length > 0)
        found.push(node.text);
    }
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile("source.ts", source, ts.ScriptTarget.Latest));
  return found;
}

test("the analysis finds no slow pattern in the servers", () => {
  expect(slowPatternsIn("f(/-+$/, /^(a+)+$/, /^-+/)")).toEqual(["/-+$/", "/^(a+)+$/"]);
  const files = globSync("{host,protocols}/**/*.ts", { cwd: ROOT }).filter((file) => !TOOLS.test(file));
  expect(
    files.flatMap((file) =>
      slowPatternsIn(readFileSync(join(ROOT, file), "utf8")).map((one) => `${file}: ${one}`),
    ),
  ).toEqual([]);
});
