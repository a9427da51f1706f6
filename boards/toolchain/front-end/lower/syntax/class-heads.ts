/** The base and the computed names of a class in a package. Such a class is refused only if the app uses it. */
import ts from "typescript";
import { Refusal } from "../../analyse/problems.ts";
import { isStatic, keyOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { throwUnmodelled } from "../operations/exceptions.ts";

/** Evaluates those expressions for their side effects, and throws for a static member that nothing could find. */
export function evaluateClassHead(body: Body, { members, heritageClauses }: ts.ClassLikeDeclaration): void {
  const base = heritageClauses?.[0]?.types[0]?.expression;
  if (base !== undefined) evaluate(body, base);
  for (const member of members) {
    const { name } = member;
    const isComputed = name !== undefined && ts.isComputedPropertyName(name) && keyOf(name) === undefined;
    // Only a class that extends a built-in has a use for `Symbol.species`.
    if (isComputed && name.expression.getText() === "Symbol.species") continue;
    if (isStatic(member) && (isComputed || ts.isConstructorDeclaration(member)))
      body.at(member, () =>
        throwUnmodelled(body, "A static member must have a plain name, other than constructor"),
      );
    else if (isComputed) evaluate(body, name.expression);
  }
}

function evaluate(body: Body, node: ts.Expression): void {
  if (isName(node)) return;
  const { facts } = body;
  try {
    body.expression(node);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    body.facts = facts;
    body.at(node, () => throwUnmodelled(body, "A class cannot evaluate this computed name or base"));
  }
}

function isName(node: ts.Node): boolean {
  return ts.isIdentifier(node) || (ts.isPropertyAccessExpression(node) && isName(node.expression));
}
