/** The arguments of `console.log` and its siblings, which become one string. */
import ts from "typescript";
import type { Body } from "./body.ts";
import { concatenate, toText } from "./conversions.ts";
import { MINUS_ZERO, STRING } from "./inferred.ts";
import { lowerArguments } from "./literals.ts";
import { nameOf } from "./syntax.ts";
import { NO_VALUE, numberValue, stringValue, type Value } from "./values.ts";

/** The levels of protocols/table.ts. */
const LEVELS: Readonly<Record<string, number>> = { debug: 1, log: 2, info: 2, warn: 3, error: 4 };

/** Returns the log level if the declaration is a method of `console`. */
export function consoleLevelOf(body: Body, declaration: ts.Node): number | undefined {
  const isConsole = declaration.parent === body.world.program.libraryExport("consoleObject");
  return isConsole ? LEVELS[nameOf(declaration) as string] : undefined;
}

/** Joins the arguments as Node does for values other than objects, without an array for them. */
export function lowerConsoleCall(body: Body, node: ts.CallExpression, level: number): Value {
  const given = lowerArguments(body, node.arguments);
  if ("packed" in given) return body.library("writeValues", numberValue(level), given.packed);
  const [first, second] = given;
  if (second && first?.text !== undefined && /%[sdifjoOc%]/.test(first.text))
    return body.refuse("The placeholders of console.log are not supported. Use a template string.");
  if (second && first && first.text === undefined && first.type.kinds & STRING)
    body.library("refusePlaceholders", first);
  const texts = given.flatMap((value, index) => {
    const argument = node.arguments[index] as ts.Expression;
    const isPlain = value.type.shapes === 0n && (value.type.kinds & MINUS_ZERO) === 0;
    if (!isPlain && isObjectType(body, argument))
      body.at(argument, () =>
        body.refuse(
          "console.log cannot print an object or an array. Pass JSON.stringify(value) or array.join().",
        ),
      );
    return [
      stringValue(index === 0 ? "" : " "),
      isPlain ? toText(body, value) : body.library("consoleText", value),
    ];
  });
  return body.isReachable
    ? body.library("writeLine", numberValue(level), concatenate(body, texts))
    : NO_VALUE;
}

function isObjectType(body: Body, node: ts.Expression): boolean {
  const { checker } = body.world.program;
  const type = checker.getNonNullableType(checker.getTypeAtLocation(node));
  return (
    (type.flags & ts.TypeFlags.Object) !== 0 &&
    type.getProperty("stack") === undefined &&
    type.getProperties().length > 0
  );
}
