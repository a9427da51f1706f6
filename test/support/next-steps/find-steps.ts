/** Finds the commands that our output suggests, both in that output and in the sources that print it. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { ROOT } from "../processes.ts";

/** A step ends with its line, at a backtick, or before a comment. */
const STEP = /(?<=^|[\s`])(?:tardi|npm|npx|sudo|systemctl|docker|node(?= "?\/)) [^`\n]+?(?= +#|`|$)/gm;

export function stepsIn(text: string): string[] {
  return text.match(STEP) ?? [];
}

/** Returns the steps of each source file that can print. An ellipsis stands for a value. */
export function stepsInSources(): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (const path of globSync("host/**/*.ts", { cwd: ROOT })) {
    const source = readFileSync(join(ROOT, path), "utf8");
    if (!/terminal\/(output|next-step)\.ts"|\bterminal\.(note|print)\(/.test(source)) continue;
    const steps = stepsBelow(ts.createSourceFile(path, source, ts.ScriptTarget.Latest, true));
    if (steps.length > 0) found.set(path.replaceAll("\\", "/"), steps);
  }
  return found;
}

function stepsBelow(node: ts.Node): readonly string[] {
  // Errors and the help are not what a command prints when it succeeds.
  const isError =
    ts.isThrowStatement(node) || (ts.isNewExpression(node) && /Error$/.test(node.expression.getText()));
  const isHelp = ts.isCallExpression(node) && /(option|description)$/i.test(node.expression.getText());
  if (isError || isHelp) return [];
  if (ts.isTaggedTemplateExpression(node) && node.tag.getText() === "nextStep")
    return [textOf(node.template)];
  const steps = stepsIn(textOf(node));
  node.forEachChild((child) => void steps.push(...stepsBelow(child)));
  return steps;
}

function textOf(node: ts.Node): string {
  if (ts.isTemplateExpression(node))
    return node.templateSpans.reduce(
      (text, { expression, literal }) => text + placeholderOf(expression) + literal.text,
      node.head.text,
    );
  // The string may be continued on the next line.
  return ts.isStringLiteralLike(node) ? node.text.replace(/ $/, " …") : "";
}

/** `nextStep` turns each key of an object into an option. */
function placeholderOf(value: ts.Expression): string {
  if (!ts.isObjectLiteralExpression(value)) return "…";
  return value.properties
    .map(({ name }) => (name ? `--${name.getText().replaceAll('"', "")} …` : "…"))
    .join(" ");
}
