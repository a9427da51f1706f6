/** Leaving constructs: `return`, `break`, `continue`, and `try` with its `catch` and `finally`. */

import ts from "typescript";
import { bindingsOf } from "../../analyse/syntax.ts";
import type { Body, Exit } from "../../infer/body.ts";
import { join, NEVER } from "../../infer/inferred.ts";
import { MACHINE_TYPES, NO_VALUE, simplified, type Value } from "../../infer/values.ts";
import { asAnnotated } from "../operations/conversions.ts";
import { caught, resultType, throwValue } from "../operations/exceptions.ts";
import { needRealObject, resultMembersOf, storeChanges, storeResult } from "../operations/local-objects.ts";
import { saveSite } from "../operations/sites.ts";
import { enterScope } from "../operations/variables.ts";
import { guarded } from "./guards.ts";
import { bind } from "./targets.ts";

export function lowerReturn(body: Body, given: Value): void {
  const { node } = body.unit;
  const value = asAnnotated(body, given, ts.isFunctionLike(node) ? node.type : undefined);
  const proceed = (result: Value): void => {
    if (body.promise !== undefined) body.library("resolvePromise", body.promise, result);
    if (body.generator !== undefined) body.library("finishGenerator", body.generator, result);
    emitReturn(body, body.promise ?? body.generator ?? result);
  };
  leaveUpTo(body, 0, { name: "return", value, proceed });
}

export function emitReturn(body: Body, value: Value): void {
  if (!body.isReachable) return;
  const members = resultMembersOf(body, body.unit.node);
  if (members && value.members) storeResult(body, members, value.members);
  else if (members) needRealObject(body, body.unit.node);
  if (body.unit.hasLocalThis) storeChanges(body);
  const code = body.codeFor(body.unit.result, value);
  body.end(resultType(body, body.unit.result) === "void" ? "return;" : `return ${code};`);
}

export function lowerJump(body: Body, node: ts.BreakOrContinueStatement): void {
  const kind = ts.isBreakStatement(node) ? "break" : "continue";
  const index = body.enclosing.findLastIndex((one) => {
    if (one.kind !== kind) return false;
    if (node.label === undefined) return !ts.isLabeledStatement(one.statement);
    return labelsOf(kind === "break" ? one.statement : one.statement.parent).includes(node.label.text);
  });
  const found = body.enclosing[index];
  if (found !== undefined && found.kind !== "finally")
    leaveUpTo(body, index, { name: `jump ${found.target.id}`, proceed: () => body.jump(found.target) });
}

export function lowerTry(body: Body, { tryBlock, catchClause, finallyBlock }: ts.TryStatement): void {
  body.set(body.world.catches);
  const attempt = (): void => {
    if (catchClause === undefined) body.statement(tryBlock);
    else
      guarded(
        body,
        () => body.statement(tryBlock),
        () => lowerCatch(body, catchClause),
      );
  };
  if (finallyBlock === undefined) attempt();
  else lowerFinally(body, attempt, finallyBlock);
}

/**
 * Each way out of `attempt` notes its number and its value, and jumps to the block. A copy of the block for
 * each way would make nested blocks grow exponentially, above all in a generator, where each `yield` is one.
 */
function lowerFinally(body: Body, attempt: () => void, block: ts.Block): void {
  const chosen = body.temporary("i32");
  const site = body.temporary("i32");
  const ways = new Map<string, Exit & { readonly number: number }>();
  const note = ({ name, value, proceed }: Exit): void => {
    if (!body.isReachable) return;
    const key = `${name} ${value?.representation}`;
    const { number = ways.size, value: earlier } = ways.get(key) ?? {};
    const kept = value && {
      type: join(value.type, earlier?.type ?? NEVER),
      representation: value.representation,
      code: earlier?.code ?? body.temporary(value.representation),
    };
    if (value && kept) body.emit(`${kept.code} = ${value.code};`);
    body.emit(`${chosen} = ${number};`);
    ways.set(key, { name, number, value: kept, proceed });
  };
  const rethrow = (error: Value): Value => throwValue(body, error, site);
  const tried = body.apart(body.facts, () =>
    body.enclose("block", (target) => {
      const leave = (exit: Exit): void => {
        note(exit);
        body.jump(target);
      };
      const onThrow = (): void => {
        body.emit(`${site} = i32($.site);`);
        leave({ name: "throw", value: caught(body), proceed: rethrow });
      };
      guarded(body, attempt, onThrow, [{ kind: "finally", leave }]);
      note({ name: "end", proceed: () => undefined });
    }),
  );
  // The collector sees each value during the block, also on the ways that have not set it.
  for (const { value } of ways.values())
    if (value) body.emit(`${value.code} = ${MACHINE_TYPES[value.representation]}(0);`);
  for (const statement of tried.statements) body.add(statement);
  body.facts = tried.facts;
  body.statement(block);
  for (const { number, value, proceed } of ways.values())
    body.branch(body.test(number === ways.size - 1 || `(${chosen} == ${number})`), () =>
      proceed(value ? simplified(value) : NO_VALUE),
    );
}

function lowerCatch(body: Body, { variableDeclaration, block }: ts.CatchClause): void {
  if (variableDeclaration !== undefined && !body.world.scopes.isUnused(variableDeclaration)) {
    if (!body.world.scopes.assignedIn(block).has(variableDeclaration))
      body.caughtSites.set(variableDeclaration, saveSite(body));
    const error = caught(body);
    enterScope(body, bindingsOf(variableDeclaration.name));
    bind(body, variableDeclaration.name, error);
  }
  body.statement(block);
}

/** Takes an exit through the `finally` blocks between here and the construct with this index. */
function leaveUpTo(body: Body, index: number, exit: Exit): void {
  const all = body.enclosing;
  const at = all.findLastIndex(({ kind }) => kind === "finally");
  const nearest = all[at];
  if (at < index || nearest?.kind !== "finally") {
    exit.proceed(exit.value ?? NO_VALUE);
    return;
  }
  body.enclosing = all.slice(0, at);
  try {
    nearest.leave({
      ...exit,
      proceed: (value) => leaveUpTo(body, index, { ...exit, value: exit.value && value }),
    });
  } finally {
    body.enclosing = all;
  }
}

function labelsOf(node: ts.Node): readonly string[] {
  return ts.isLabeledStatement(node) ? [node.label.text, ...labelsOf(node.parent)] : [];
}
