/**
 * Compiles small pieces of an app more than once, so that whole numbers need not share their code with other
 * values. Each version has its own variables, and so its own types.
 */
import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { type FunctionNode, isFunctionNode, isResumable, walk } from "../../analyse/syntax.ts";
import { type Body, narrowed } from "../../infer/body.ts";
import { FRACTION, LENGTH_MAX, ofRange, USUAL_FRACTION, WHOLE } from "../../infer/inferred.ts";
import type { Unit } from "../../infer/unit.ts";
import { codeAs, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { readVariable, variableOf } from "./variables.ts";

/** A function or a loop with more nodes of syntax has only one version. This is about a dozen lines. */
const COPIED_NODES_MAX = 150;
const COMPUTED_TYPES = ts.TypeFlags.NumberLike | ts.TypeFlags.BooleanLike | ts.TypeFlags.TypeParameter;

/** A small function has a version for whole numbers, one for unknown numbers, and one for fractions. */
export function versionFor(world: World, unit: Unit, values: readonly Value[]): Unit {
  const { node, title, parent } = unit;
  const fractions = values.reduce((all, { type }) => all | (type.kinds & FRACTION), 0);
  if (fractions === 0 || !isFunctionNode(node) || isResumable(node)) return unit;
  if (!mayBeCopied(world, node) || !world.memo(node, "computes", () => computes(world, node))) return unit;
  return world.memo(unit, `version ${fractions}`, () => {
    const version = world.newUnit(title, node, parent);
    version.captured = unit.captured;
    return version;
  });
}

/** Whether a function returns a number or a boolean, or has a counting loop. Others gain little. */
function computes({ program: { checker } }: World, node: FunctionNode): boolean {
  const result = checker.getSignatureFromDeclaration(node)?.getReturnType().getNonNullableType();
  let counts = false;
  walk(node, (one) => {
    counts ||= ts.isIterationStatement(one, false) && !ts.isForOfStatement(one);
  });
  return counts || ((result?.flags ?? 0) & COMPUTED_TYPES) !== 0;
}

/**
 * A small loop that counts up to an unknown number gets a version for limits up to LENGTH_MAX. Its
 * counters have a range there, so they need no tags.
 */
export function lowerVersions(body: Body, loop: ts.IterationStatement, lower: () => void): void {
  const limits = body.loopVersion === undefined ? unknownLimitsOf(body, loop) : [];
  if (limits.length === 0) {
    lower();
    return;
  }
  const tests = limits.map(
    ({ value, lowest }) => `$.isIntegerIn(${codeAs(value, "box")}, ${lowest}, ${LENGTH_MAX})`,
  );
  const whenTrue = limits.reduce((facts, { value, lowest }) => {
    const { low, high } = value.type;
    return narrowed(facts, value, ofRange(Math.max(low, lowest), Math.min(high, LENGTH_MAX)));
  }, body.facts);
  const version = (isQuick: boolean) => (): void => inVersion(body, loop, isQuick, lower);
  body.branch({ ...body.test(`(${tests.join(" && ")})`), whenTrue }, version(true), version(false));
}

/** Lowers one of the two versions of a loop. */
export function inVersion<Result>(body: Body, loop: ts.Node, isQuick: boolean, lower: () => Result): Result {
  body.loopVersion = { loop, isQuick };
  if (!isQuick) body.emit("$.rarely();");
  try {
    return lower();
  } finally {
    body.loopVersion = undefined;
  }
}

function unknownLimitsOf(
  body: Body,
  loop: ts.IterationStatement,
): readonly { value: Value; lowest: number }[] {
  const { world, unit } = body;
  if (ts.isSourceFile(unit.node) || !mayBeCopied(world, loop)) return [];
  const isUnknown = (kinds: number): boolean =>
    (kinds & WHOLE) !== 0 && (kinds & FRACTION) !== 0 && (kinds & USUAL_FRACTION) === 0;
  return [...world.memo(loop, "limits", () => limitsOf(world, loop))]
    .filter(([declaration]) => {
      const { isConstant, isChecked, slot } = variableOf(body, declaration);
      return isConstant && !isChecked && isUnknown(body.read(slot).kinds);
    })
    .map(([declaration, lowest]) => ({ value: readVariable(body, declaration), lowest }))
    .filter(({ value }) => isUnknown(value.type.kinds));
}

/**
 * Returns the variables from before a loop that it divides by, or that its `for` statements test, each with
 * the lowest value that makes sense.
 */
function limitsOf({ program }: World, loop: ts.IterationStatement): ReadonlyMap<ts.Node, number> {
  const limits = new Map<ts.Node, number>();
  const add = (node: ts.Node, lowest = 0): boolean => {
    const declaration = ts.isIdentifier(node) ? program.declarationOf(node) : undefined;
    const isVariable =
      declaration &&
      (ts.isVariableDeclaration(declaration) ||
        ts.isParameter(declaration) ||
        ts.isBindingElement(declaration));
    if (
      isVariable &&
      program.originOf(declaration) === "app" &&
      !ts.findAncestor(declaration, (one) => one === loop)
    )
      limits.set(declaration, Math.max(lowest, limits.get(declaration) ?? 0));
    return ts.isBinaryExpression(node) || ts.isParenthesizedExpression(node);
  };
  walk(loop, (node) => {
    if (ts.isForStatement(node.parent) && node.parent.condition === node && add(node)) walk(node, add);
    if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PercentToken)
      add(node.right, 1);
  });
  return limits;
}

/** A copy of a closure would be a new shape, and a copy of an `await` would make its frame larger. */
export function mayBeCopied(world: World, root: ts.Node): boolean {
  return world.memo(root, "may be copied", () => {
    if (world.program.savesFlash || world.program.originOf(root) !== "app" || isJavaScript(root))
      return false;
    let count = 0;
    walk(root, (node) => {
      const pauses = ts.isAwaitExpression(node) || ts.isYieldExpression(node);
      count += pauses || isFunctionNode(node) || ts.isClassLike(node) ? Infinity : 1;
      return count <= COPIED_NODES_MAX;
    });
    return count <= COPIED_NODES_MAX;
  });
}
