/** Warns where code looks at a part of JavaScript that the front end does not model. */
import ts from "typescript";
import { isResumable, isStatic, keyOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { lineageOf } from "../../infer/shapes.ts";
import type { Value } from "../../infer/values.ts";
import { builtInOf } from "./built-ins.ts";
import type { Variant } from "./dispatch.ts";
import { warnOfDifference } from "./exceptions.ts";

/** Warns if `constructor` or `__proto__` leads, in Node, to a class that has no global name. */
export function warnOfHiddenClass(body: Body, variant: Variant, key: string): void {
  if (typeof variant === "number") return;
  const { functionOf, program } = body.world;
  const builtIn = builtInOf(variant);
  const node = functionOf.get(variant)?.node;
  if (key === "__proto__" && (builtIn?.target ?? builtIn?.prototypeOf)?.kind === "typed array")
    warnOfDifference(body, "The typed arrays have no common base class");
  else if (
    (node && isResumable(node)) ||
    lineageOf(variant).some(
      ({ name, declaration }) =>
        name === "Cursor" && declaration && program.originOf(declaration) === "library",
    )
  )
    warnOfDifference(body, "Iterators, generators and async functions have no classes of their own");
}

export function warnOfThen(body: Body, key: Value): void {
  if (key.text === "then") warnOfDifference(body, "A promise does not wait for an object that has a `then`");
}

/** Warns if a deletion leaves a property that the front end provides. */
export function warnOfDeletion(body: Body, object: Value, { text }: Value): void {
  const isKept = body.world.shapes.in(object.type.shapes).some((shape) => {
    const builtIn = builtInOf(shape);
    if (text === undefined) return (builtIn?.target ?? builtIn?.prototypeOf) !== undefined;
    return (
      builtIn?.property?.(body, text) !== undefined ||
      (shape.kind === "closure" && ["name", "length", "prototype"].includes(text))
    );
  });
  if (isKept) warnOfDifference(body, "A member of a class or of a built-in cannot be deleted");
}

/** Only the first use of a package's class refuses these expressions, and nothing evaluates them. */
export function warnOfSkippedCode(body: Body, { members, heritageClauses }: ts.ClassLikeDeclaration): void {
  const isName = (node: ts.Node): boolean =>
    ts.isIdentifier(node) || (ts.isPropertyAccessExpression(node) && isName(node.expression));
  const warn = (node: ts.Node): void =>
    body.at(node, () => warnOfDifference(body, "A class does not evaluate a computed name or base"));
  const base = heritageClauses?.[0]?.types[0]?.expression;
  if (base !== undefined && !isName(base)) warn(base);
  for (const member of members) {
    const { name } = member;
    if (ts.isConstructorDeclaration(member) && isStatic(member))
      body.at(member, () => warnOfDifference(body, "A static method cannot be named constructor"));
    if (name === undefined || !ts.isComputedPropertyName(name) || keyOf(name) !== undefined) continue;
    if (isStatic(member) || !isName(name.expression)) warn(name);
  }
}
