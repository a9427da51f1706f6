/** The arguments of `console.log` and its siblings, which become one string. */
import type ts from "typescript";
import { nameOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { MINUS_ZERO, STRING } from "../../infer/inferred.ts";
import { NO_VALUE, numberValue, stringValue, type Value } from "../../infer/values.ts";
import { lowerArguments } from "../objects/literals.ts";
import { concatenate, toText } from "../operations/conversions.ts";

/** The levels of protocols/table.ts. */
const LEVELS: Readonly<Record<string, number>> = { debug: 1, log: 2, info: 2, warn: 3, error: 4 };

/** Returns the log level if the declaration is a method of `console`. */
export function consoleLevelOf(body: Body, declaration: ts.Node): number | undefined {
  const isConsole = declaration.parent === body.world.program.libraryExport("consoleObject");
  return isConsole ? LEVELS[nameOf(declaration) as string] : undefined;
}

/** Joins the arguments as Node does, without an array for them. */
export function lowerConsoleCall(body: Body, node: ts.CallExpression, level: number): Value {
  const given = lowerArguments(body, node.arguments);
  if ("packed" in given) return body.library("writeValues", numberValue(level), given.packed);
  const [first, second] = given;
  if (second && first?.text !== undefined && /%[sdifjoOc%]/.test(first.text))
    return body.refuse("The placeholders of console.log are not supported. Use a template string.");
  if (second && first && first.text === undefined && first.type.kinds & STRING)
    body.library("refusePlaceholders", first);
  const texts = given.flatMap((value, index) => {
    const isPlain = value.type.shapes === 0n && (value.type.kinds & MINUS_ZERO) === 0;

    return [
      stringValue(index === 0 ? "" : " "),
      isPlain ? toText(body, value) : body.library("consoleText", value),
    ];
  });
  return body.isReachable
    ? body.library("writeLine", numberValue(level), concatenate(body, texts))
    : NO_VALUE;
}
