/** The arguments of `console.log` and its siblings, which become one string. */
import ts from "typescript";
import type { Body } from "./body.ts";
import { concatenate, toText } from "./conversions.ts";
import { MINUS_ZERO } from "./inferred.ts";
import { lowerArguments } from "./literals.ts";
import { NO_VALUE, stringValue, type Value } from "./values.ts";

/** Joins the arguments of `console.log` as Node does for values other than objects. */
export function consoleLine(body: Body, node: ts.CallExpression): Value {
  const [first, second] = node.arguments;
  if (second && first && ts.isStringLiteralLike(first) && /%[sdifjoOc%]/.test(first.text))
    return body.refuse("The placeholders of console.log are not supported. Use a template string.");
  const given = lowerArguments(body, node.arguments);
  if ("packed" in given) return body.library("consoleLine", given.packed);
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
  return body.isReachable ? concatenate(body, texts) : NO_VALUE;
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
