/** Regular expressions. Their patterns are compiled with the app, so a board needs no parser for them. */

import ts from "typescript";
import { Refusal } from "../../analyse/problems.ts";
import { unwrapped } from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { isNever, join, ofKinds, UNDEFINED } from "../../infer/inferred.ts";
import { codeAs, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { useAttachments } from "../operations/arrays.ts";
import { split } from "../operations/dispatch.ts";
import { newArray } from "../operations/elements.ts";
import { classShape, instantiate, libraryClass } from "./classes.ts";
import { readMember } from "./members.ts";
import { compilePattern } from "./regexp-compiler.ts";

export function regExpLiteral(body: Body, { text }: ts.RegularExpressionLiteral): Value {
  const end = text.lastIndexOf("/");
  return newRegExp(body, text.slice(1, end), text.slice(end + 1));
}

/** Lowers the current node, which is a call of `RegExp`. */
export function constructRegExp(body: Body, given: Arguments): Value {
  const only = "length" in given && given.length === 1 ? given[0] : undefined;
  const { bit } = classShape(body.world, libraryClass(body.world, "RegExp"));
  if (only?.type.shapes === bit && !(only.type.kinds & ~UNDEFINED))
    return ts.isNewExpression(body.node) ? body.method(only, "copy") : only;
  const { node } = body;
  const isDirect =
    (ts.isNewExpression(node) || ts.isCallExpression(node)) && node.expression.getText() === "RegExp";
  const texts = isDirect ? (node.arguments ?? []).map((one) => constantText(body, one)) : [undefined];
  if (texts.includes(undefined))
    return body.refuse(
      "The pattern of a regular expression must be known when the app is built. Write a literal, or use includes or split.",
    );
  return newRegExp(body, texts[0] ?? "", texts[1] ?? "");
}

/** Creates an empty array that also refers to the details of a match. */
export function createMatch(body: Body, details: Value): Value {
  body.write(body.world.flag("matches", "details"), details.type);
  useAttachments(body);
  const array = newArray(body, "0");
  const match = body.allocate(array.type, `$.withAttachment(${codeAs(array, "reference")})`);
  body.emit(`$.attach(${match.code}, ${codeAs(details, "reference")});`);
  return match;
}

/** Returns how to read a property that an array has if it is the result of a match. */
export function matchProperty(body: Body, key: string): ((array: Value) => Value) | undefined {
  return ["index", "input", "groups"].includes(key) ? detailOf(body, key) : undefined;
}

/** Returns how to read a field of what `createMatch` has attached to an array. */
export function detailOf(body: Body, key: string): ((array: Value) => Value) | undefined {
  const type = body.read(body.world.flag("matches", "details"));
  if (isNever(type)) return undefined;
  return (array) => {
    const details = body.compute(
      join(type, ofKinds(UNDEFINED)),
      `$.attachmentOf(${codeAs(array, "reference")})`,
    );
    return split(
      body,
      details,
      { kinds: UNDEFINED },
      (absent) => absent,
      (one) => body.internally(() => readMember(body, one, key)),
    );
  };
}

function newRegExp(body: Body, source: string, flags: string): Value {
  const pattern = body.world.memo(body.node, "pattern", () => {
    try {
      return compilePattern(source, flags);
    } catch (error) {
      if (error instanceof SyntaxError) throw new Refusal(body.node, `${error.message}.`);
      throw error;
    }
  });
  const names = pattern.names.some(Boolean) ? stringValue(pattern.names.join()) : UNDEFINED_VALUE;
  return instantiate(body, libraryClass(body.world, "RegExp"), [
    stringValue(pattern.source),
    stringValue(pattern.flags),
    stringValue(pattern.code),
    names,
  ]);
}

/** Evaluates a string that is joined from literals and from variables that never change. */
function constantText(body: Body, expression: ts.Expression, depth = 0): string | undefined {
  const node = unwrapped(expression);
  if (ts.isStringLiteralLike(node)) return node.text;
  if (depth > 100) return undefined;
  const inner = (part: ts.Expression): string | undefined => constantText(body, part, depth + 1);
  const joined = (parts: readonly (string | undefined)[]) =>
    parts.includes(undefined) ? undefined : parts.join("");
  if (ts.isTemplateExpression(node))
    return joined([
      node.head.text,
      ...node.templateSpans.flatMap((span) => [inner(span.expression), span.literal.text]),
    ]);
  if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken)
    return joined([node.left, node.right].map(inner));
  const variable = ts.isIdentifier(node) ? body.world.program.declarationOf(node) : undefined;
  const isConstant = variable && ts.isVariableDeclaration(variable) && body.world.scopes.isConstant(variable);
  return isConstant && variable.initializer ? inner(variable.initializer) : undefined;
}
