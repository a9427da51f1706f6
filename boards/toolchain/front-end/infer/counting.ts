/** Finds the counters of a loop in its syntax. counters.ts runs them as plain integers. */
import ts from "typescript";
import { isVar } from "../analyse/hoisting.ts";
import { isAssigned, isIncrement, unwrapped, walk } from "../analyse/syntax.ts";
import type { World } from "./world.ts";

export interface Counting {
  /** The variables that the head of a `for` loop declares. */
  readonly variables: readonly ts.VariableDeclaration[];
  readonly counted: readonly Counted[];
  /** Whether its usual turns seem to run other code, which could change a counter that it shares. */
  readonly hasCalls: boolean;
}

/** A variable or a property that the loop changes, and uses in an index. */
export interface Counted {
  readonly node: ts.Identifier | ts.PropertyAccessExpression;
  /** The variables from before the loop that each turn indexes with just this counter. */
  readonly indexed: readonly ts.Node[];
}

interface Indexing {
  readonly object: ts.Expression;
  readonly node: Counted["node"];
  /** The index is the counter's value, as in `bytes[at++]`, and unlike `bytes[at + 1]`. */
  readonly isExact: boolean;
}

/** The front end compiles these calls in place. */
const INLINE_CALL = /^Math\.|\.(charCodeAt|push)$/;

/** Only an innermost loop is worth its second version. */
export function countingOf({ program }: World, loop: ts.IterationStatement): Counting | undefined {
  const list = ts.isForStatement(loop) ? loop.initializer : undefined;
  const variables =
    list && ts.isVariableDeclarationList(list) ? list.declarations.filter((one) => !isVar(one)) : [];
  const indexings: Indexing[] = [];
  const assigned = new Set<string>();
  let hasInnerLoop = false;
  let hasCalls = false;
  walk(loop, (node) => {
    hasInnerLoop ||= ts.isIterationStatement(node, false);
    const isCall = ts.isCallOrNewExpression(node) && !INLINE_CALL.test(node.expression.getText());
    hasCalls ||= isCall && !ts.findAncestor(node, ts.isThrowStatement);
    if (isPlace(node) && isAssigned(node)) assigned.add(node.getText());
    const indexing = indexingAt(node);
    if (indexing !== undefined) indexings.push(indexing);
  });
  if (hasInnerLoop || !variables.every(({ name }) => ts.isIdentifier(name))) return undefined;
  const indexedBy = (uses: readonly Indexing[]): readonly ts.Node[] =>
    uses
      .filter(
        ({ object, isExact }) =>
          isExact && ts.isIdentifier(object) && ts.findAncestor(object, isChoice) === loop,
      )
      .flatMap(({ object }) => program.declarationOf(object) ?? [])
      .filter((one) => (ts.isVariableDeclaration(one) || ts.isParameter(one)) && !isWithin(one, loop));
  const counted = [...Map.groupBy(indexings, ({ node }) => node.getText())]
    .filter(([text]) => assigned.has(text))
    .map(([, uses]) => ({ node: (uses[0] as Indexing).node, indexed: indexedBy(uses) }));
  return { variables, counted, hasCalls };
}

export function isWithin(node: ts.Node, root: ts.Node): boolean {
  return ts.findAncestor(node, (above) => above === root) !== undefined;
}

function indexingAt(node: ts.Node): Indexing | undefined {
  if (ts.isElementAccessExpression(node)) return indexingBy(node.expression, node.argumentExpression, true);
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return undefined;
  const [index] = node.arguments;
  const { expression, name } = node.expression;
  return index && name.text === "charCodeAt" ? indexingBy(expression, index, true) : undefined;
}

function indexingBy(object: ts.Expression, index: ts.Expression, isExact: boolean): Indexing | undefined {
  const node = unwrapped(index);
  if (isIncrement(node))
    return indexingBy(object, node.operand, isExact && ts.isPostfixUnaryExpression(node));
  if (ts.isBinaryExpression(node) && ["+", "-"].includes(node.operatorToken.getText()))
    return indexingBy(object, node.left, false);
  return isPlace(node) ? { object, node, isExact } : undefined;
}

function isPlace(node: ts.Node): node is Counted["node"] {
  if (!ts.isPropertyAccessExpression(node)) return ts.isIdentifier(node);
  return ts.isIdentifier(node.expression) || node.expression.kind === ts.SyntaxKind.ThisKeyword;
}

/** A short array that only some turns use would send all others to the general version. */
function isChoice(node: ts.Node): boolean {
  const { parent } = node;
  const isWay = ts.isIfStatement(parent)
    ? parent.expression !== node
    : ts.isConditionalExpression(parent) && parent.condition !== node;
  return isWay || ts.isCaseBlock(node) || ts.isIterationStatement(node, false);
}
