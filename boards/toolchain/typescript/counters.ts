/**
 * Runs a loop's counter as a plain integer where inference finds no bound for it, as in
 *
 *   for (let at = 0; at < this.count; at++) sum += bytes[at];
 *
 * Such a loop is lowered twice. The quick version runs while the counter is an index of `bytes`. That one test takes
 * the place of the tests of its tag, of its overflow and of the bounds. When it fails, the general version goes on
 * from the same turn, so the limit and the counter may change in any way.
 */
import ts from "typescript";
import { type Body, negated, type Target } from "./body.ts";
import { relation } from "./comparisons.ts";
import { variantsOf } from "./dispatch.ts";
import { lengthOf } from "./elements.ts";
import { LENGTH_MAX, representationOf, WHOLE } from "./inferred.ts";
import { sequenceOf } from "./member-lookup.ts";
import { walk } from "./syntax.ts";
import { numberValue, type Value } from "./values.ts";
import { initializeVariable, readVariable, variableOf } from "./variables.ts";
import { inVersion, mayBeCopied } from "./versions.ts";
import type { World } from "./world.ts";

interface Counting {
  readonly variables: readonly ts.VariableDeclaration[];
  readonly counter: ts.VariableDeclaration;
  /** The variables from before the loop that each turn indexes with the counter. */
  readonly indexed: readonly ts.Node[];
}

/** `begin` lowers the initializer. `repeat` lowers the turns, and calls its argument at the start of each. */
export function lowerCounted(
  body: Body,
  loop: ts.IterationStatement,
  begin: () => void,
  repeat: (startTurn?: () => void) => void,
): void {
  const counting = taggedCountingOf(body, loop);
  if (counting === undefined) {
    begin();
    repeat();
    return;
  }
  const { variables } = counting;
  body.enclose("block", (end) => {
    const values = inVersion(body, loop, true, () => {
      begin();
      body.enclose("block", (general) => {
        repeat(() => leaveUnlessIndex(body, counting, general));
        body.jump(end);
      });
      return variables.map((variable) => readVariable(body, variable));
    });
    inVersion(body, loop, false, () => {
      for (const [at, variable] of variables.entries())
        initializeVariable(body, variable, values[at] as Value);
      repeat();
    });
  });
}

function leaveUnlessIndex(body: Body, { counter, indexed }: Counting, general: Target): void {
  const leave = (): void => body.jump(general);
  body.branch(negated(relation(body, "<=", numberValue(0), readVariable(body, counter))), leave);
  const bound = lengthOfFirst(body, indexed) ?? numberValue(LENGTH_MAX);
  if (body.isReachable) body.branch(negated(relation(body, "<", readVariable(body, counter), bound)), leave);
}

/** A plain array is left out, because a loop often fills one that begins empty. */
function lengthOfFirst(body: Body, declarations: readonly ts.Node[]): Value | undefined {
  for (const declaration of declarations) {
    const { isConstant, isChecked, slot } = variableOf(body, declaration);
    const [only, ...others] = variantsOf(body, body.read(slot));
    const sequence = only === undefined || others.length > 0 ? undefined : sequenceOf(body.world, only);
    if (isConstant && !isChecked && sequence !== undefined && sequence !== body.world.shapes.array)
      return lengthOf(body, sequence, readVariable(body, declaration));
  }
  return undefined;
}

function taggedCountingOf(body: Body, loop: ts.IterationStatement): Counting | undefined {
  const { world } = body;
  if (
    !ts.isForStatement(loop) ||
    body.loopVersion ||
    ts.isSourceFile(body.unit.node) ||
    !mayBeCopied(world, loop)
  )
    return undefined;
  const counting = world.memo(loop, "counting", () => countingOf(world, loop));
  const type = counting && body.read(variableOf(body, counting.counter).slot);
  return type && type.kinds & WHOLE && representationOf(type) === "tagged" ? counting : undefined;
}

/** Only an innermost loop is worth its second version, and only if it uses its counter as an index. */
function countingOf({ program }: World, loop: ts.ForStatement): Counting | undefined {
  const list = loop.initializer;
  if (!list || !ts.isVariableDeclarationList(list) || !(list.flags & ts.NodeFlags.Let)) return undefined;
  const variables = list.declarations;
  const [counter] = variables;
  const objects: ts.Expression[] = [];
  let hasInnerLoop = false;
  walk(loop, (node) => {
    hasInnerLoop ||= ts.isIterationStatement(node, false);
    const object = ts.isIdentifier(node) ? objectIndexedBy(node) : undefined;
    if (object !== undefined && program.declarationOf(node) === counter) objects.push(object);
  });
  if (
    !counter ||
    hasInnerLoop ||
    objects.length === 0 ||
    !variables.every(({ name }) => ts.isIdentifier(name))
  )
    return undefined;
  const indexed = objects
    .filter((object) => ts.isIdentifier(object) && ts.findAncestor(object, isChoice) === loop)
    .flatMap((name) => program.declarationOf(name) ?? [])
    .filter((one) => ts.isVariableDeclaration(one) || ts.isParameter(one))
    .filter((one) => !ts.findAncestor(one, (above) => above === loop));
  return { variables, counter, indexed };
}

function objectIndexedBy(index: ts.Node): ts.Expression | undefined {
  const { parent } = index;
  if (ts.isElementAccessExpression(parent))
    return parent.argumentExpression === index ? parent.expression : undefined;
  const callee = ts.isCallExpression(parent) ? parent.expression : undefined;
  return callee && ts.isPropertyAccessExpression(callee) && callee.name.text === "charCodeAt"
    ? callee.expression
    : undefined;
}

/** A short array that only some turns use would send all others to the general version. */
function isChoice(node: ts.Node): boolean {
  const { parent } = node;
  const isWay = ts.isIfStatement(parent)
    ? parent.expression !== node
    : ts.isConditionalExpression(parent) && parent.condition !== node;
  return isWay || ts.isCaseBlock(node) || ts.isForStatement(node);
}
