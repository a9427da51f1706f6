/** Recognizes the sorts in which an app cannot notice which pairs are compared. Those need only a small algorithm. */
import ts from "typescript";
import { isResumable, unwrapped } from "../../analyse/syntax.ts";
import { elementsOf } from "../../infer/array-families.ts";
import type { Body } from "../../infer/body.ts";
import { NAN, NUMBER, UNDEFINED } from "../../infer/inferred.ts";
import type { Value } from "../../infer/values.ts";

/** Accepts no comparison for primitive values, and `(a, b) => a - b` or its reverse for numbers other than NaN. */
export function isPlainOrder(body: Body, list: Value, compare: Value): boolean {
  const { shapes, functionOf } = body.world;
  const elements = elementsOf(body, list);
  if (elements.shapes !== 0n || (compare.type.kinds & ~UNDEFINED) !== 0) return false;
  const areOrdered = (elements.kinds & ~(NUMBER & ~NAN)) === 0;
  return shapes
    .in(compare.type.shapes)
    .every((shape) => areOrdered && isDifference(functionOf.get(shape)?.node));
}

function isDifference(node: ts.Node | undefined): boolean {
  if (node === undefined || !ts.isArrowFunction(node) || ts.isBlock(node.body) || isResumable(node))
    return false;
  const result = unwrapped(node.body);
  if (!ts.isBinaryExpression(result) || result.operatorToken.kind !== ts.SyntaxKind.MinusToken) return false;
  // A default or a sized type would change the operands.
  const names = node.parameters.map((one) => one.getText().replace(/: number$/, ""));
  const operands = [result.left, result.right].map((one) => (ts.isIdentifier(one) ? one.text : ""));
  const hasPlainResult = node.type === undefined || node.type.kind === ts.SyntaxKind.NumberKeyword;
  return hasPlainResult && names.length === 2 && names.every((name) => operands.includes(name));
}
