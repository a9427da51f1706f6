/** Loops. */

import ts from "typescript";
import { declaredIn } from "../../analyse/hoisting.ts";
import { type Body, type Condition, type Exit, negated, type Target } from "../../infer/body.ts";
import { LENGTH_MAX, NULLISH, ofRange } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import type { LocalObject } from "../../infer/unit.ts";
import { low32Of, NO_VALUE, typedValue, type Value } from "../../infer/values.ts";
import { truthOf } from "../operations/conversions.ts";
import { dispatch, split } from "../operations/dispatch.ts";
import { lengthOf, readElement } from "../operations/elements.ts";
import { caught, throwError, throwValue } from "../operations/exceptions.ts";
import { loadElement, loadMember, localObjectAt } from "../operations/local-objects.ts";
import { saveSite } from "../operations/sites.ts";
import { enterScope, forgetAssigned, renewCells } from "../operations/variables.ts";
import { lowerVersions } from "../operations/versions.ts";
import { prepareAppends } from "./appends.ts";
import { lowerCondition } from "./conditions.ts";
import { lowerCounted } from "./counters.ts";
import { guarded, within } from "./guards.ts";
import { bind } from "./targets.ts";

/** Gives the elements of a `for…of` loop. */
interface Source {
  hasNext(): Condition;
  next(): Value;
  /** Tells an iterator of the app that the loop has ended early. */
  close?: ((isThrown: boolean) => void) | undefined;
}

export function lowerLoop(
  body: Body,
  node: ts.IterationStatement,
  declare: (list: ts.VariableDeclarationList) => void,
): void {
  lowerVersions(body, node, () =>
    ts.isForOfStatement(node) || ts.isForInStatement(node)
      ? lowerForOf(body, node)
      : lowerTested(body, node, declare),
  );
}

function lowerTested(
  body: Body,
  node: ts.IterationStatement,
  declare: (list: ts.VariableDeclarationList) => void,
): void {
  const { initializer, incrementor } = ts.isForStatement(node) ? node : ({} as Partial<ts.ForStatement>);
  const test = ts.isForStatement(node) ? node.condition : (node as ts.WhileStatement).expression;
  const declared = initializer ? declaredIn([initializer]) : [];
  const begin = (): void => {
    enterScope(body, declared);
    if (initializer && ts.isVariableDeclarationList(initializer)) declare(initializer);
    else if (initializer) body.expression(initializer);
    renewCells(body, declared);
  };
  repeat(body, node, begin, (exit) => {
    const leaveUnless = (): void =>
      test && body.at(test, () => body.branch(negated(lowerCondition(body, test)), () => body.jump(exit)));
    if (!ts.isDoStatement(node)) leaveUnless();
    lowerTurn(body, node, exit);
    if (ts.isDoStatement(node)) leaveUnless();
    renewCells(body, declared);
    if (incrementor) body.expression(incrementor);
  });
}

function lowerForOf(body: Body, node: ts.ForOfStatement | ts.ForInStatement): void {
  const rest = localObjectAt(body, node.expression);
  const given = rest ? NO_VALUE : body.expression(node.expression);
  const source = rest
    ? restSource(body, rest)
    : sourceOf(body, ts.isForInStatement(node) ? body.library("KeyIterator", given) : given, node.expression);
  const { initializer } = node;
  repeat(body, node, undefined, (exit) => {
    body.branch(negated(source.hasNext()), () => body.jump(exit));
    enterScope(body, declaredIn([initializer]));
    const target = ts.isVariableDeclarationList(initializer)
      ? initializer.declarations[0]?.name
      : initializer;
    const turn = (end: Target): void => {
      bind(body, target as ts.BindingName, source.next());
      lowerTurn(body, node, end);
    };
    if (source.close === undefined) turn(exit);
    else closingOnExit(body, source.close, exit, turn);
  });
}

/** Lowers a turn that closes the iterator on each way out of the loop. */
function closingOnExit(
  body: Body,
  close: (isThrown: boolean) => void,
  exit: Target,
  turn: (exit: Target) => void,
): void {
  const onThrow = (): void => {
    const site = saveSite(body);
    const error = caught(body);
    close(true);
    if (body.isReachable) throwValue(body, error, site);
  };
  const leave = ({ value = NO_VALUE, proceed }: Exit): void => {
    close(false);
    proceed(value);
  };
  body.enclose("block", (next) => {
    body.enclose("block", (broken) => {
      guarded(body, () => turn(broken), onThrow, [{ kind: "finally", leave }]);
      body.jump(next);
    });
    close(false);
    body.jump(exit);
  });
}

/** Arrays and typed arrays are read by index, which allocates nothing. Everything else has an iterator. */
function sourceOf(body: Body, given: Value, node: ts.Node): Source {
  const refuse = (): Value => throwError(body, "TypeError", `${node.getText()} is not iterable`);
  const value = body.hold(split(body, given, { kinds: NULLISH }, refuse, (one) => one));
  const { array, typedBits } = body.world.shapes;
  if (value.type.kinds !== 0 || (value.type.shapes & ~(array.bit | typedBits)) !== 0n) {
    const iterator = body.library("iterate", value);
    const isClosable = body.world.shapes
      .in(iterator.type.shapes)
      .some(({ base }) => base?.name === "ClosableCursor");
    return {
      close: isClosable
        ? (isThrown) => body.library(isThrown ? "closeAfterError" : "closeCursor", iterator)
        : undefined,
      hasNext: () => truthOf(body, body.method(iterator, "advance")),
      next: () => body.method(iterator, "take"),
    };
  }
  const index = typedValue(ofRange(0, LENGTH_MAX), body.temporary("i32", "0"));
  const each = (run: (shape: Shape, one: Value) => Value): Value =>
    dispatch(body, value, (shape) => ({ key: shape, run: (one) => run(shape as Shape, one) }));
  return {
    hasNext: () =>
      body.test(`(${index.code} < ${low32Of(each((shape, one) => lengthOf(body, shape, one)))})`),
    next: () => {
      const element = each((shape, one) => readElement(body, shape, one, index, true));
      body.emit(`${index.code} += 1;`);
      return element;
    },
  };
}

function restSource(body: Body, rest: LocalObject): Source {
  const index = body.temporary("i32", "0");
  return {
    hasNext: () => body.test(rest.has("0") && `(${index} < ${low32Of(loadMember(body, rest, "length"))})`),
    next: () => {
      const element = loadElement(body, rest, index, true);
      body.emit(`${index} += 1;`);
      return element;
    },
  };
}

function repeat(
  body: Body,
  node: ts.IterationStatement,
  begin: (() => void) | undefined,
  lower: (exit: Target) => void,
): void {
  lowerCounted(body, node, begin, (around) => {
    prepareAppends(body, node);
    forgetAssigned(body, node);
    body.enclose("loop", (exit) => around(() => lower(exit)));
  });
}

function lowerTurn(body: Body, statement: ts.IterationStatement, exit: Target): void {
  body.enclose("block", (next) => {
    const exits = [
      { kind: "break", statement, target: exit },
      { kind: "continue", statement, target: next },
    ] as const;
    within(body, exits, () => body.statement(statement.statement));
  });
}
