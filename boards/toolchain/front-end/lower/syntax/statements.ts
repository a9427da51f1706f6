/** Lowers a statement, by the kind of its node. */

import ts from "typescript";
import { declaredIn, hoistedVarOf, isVar } from "../../analyse/hoisting.ts";
import { isJavaScript, isTopLevel } from "../../analyse/module-syntax.ts";
import { Refusal } from "../../analyse/problems.ts";
import { hasModifier, isStatic, unwrapped } from "../../analyse/syntax.ts";
import { type Body, type Facts, joinFacts } from "../../infer/body.ts";
import { usedMembersOf } from "../../infer/escapes.ts";
import { UNDEFINED_VALUE } from "../../infer/values.ts";
import { createClosure } from "../calls/calls.ts";
import { baseNameOf, classNamed, classShape } from "../objects/classes.ts";
import { initializeIfRead, isNeedless } from "../objects/modules.ts";
import { strictEquality } from "../operations/comparisons.ts";
import { throwError, throwValue } from "../operations/exceptions.ts";
import { declareLocalObject } from "../operations/local-objects.ts";
import { requireSupportedSyntax } from "../operations/unsupported.ts";
import {
  enterScope,
  initializeVariable,
  readVariable,
  requireDeclaredClass,
} from "../operations/variables.ts";
import { evaluateClassHead } from "./class-heads.ts";
import { lowerCondition } from "./conditions.ts";
import { lowerJump, lowerReturn, lowerTry } from "./exits.ts";
import { within } from "./guards.ts";
import { declareLocalInstance } from "./local-instances.ts";
import { lowerMembers, lowerResult, mayBeLocal } from "./local-uses.ts";
import { lowerLoop } from "./loops.ts";
import { bind, bindLiteral } from "./targets.ts";

/** Lowers a statement. If it is refused, the problem is noted and lowering goes on behind it. */
export function lowerStatement(body: Body, node: ts.Statement): void {
  const { facts } = body;
  try {
    requireSupportedSyntax(body.world, node);
    lowerAccepted(body, node);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    body.unit.output.problems.push(error.problem);
    body.facts = facts;
  }
}

/** Lowers the statements of a block or a file. */
export function lowerScope(body: Body, statements: readonly ts.Statement[]): void {
  openScope(body, statements);
  for (const statement of statements) body.statement(statement);
}

export function lowerDeclaration(body: Body, node: ts.VariableDeclaration): void {
  const { name, initializer } = node;
  if ((initializer === undefined && isVar(node)) || isNeedless(body, node)) return;
  if (initializer && (bindLiteral(body, name, initializer) || declareLocalInstance(body, node))) return;
  const used = initializer && mayBeLocal(body, initializer) ? usedMembersOf(body.world, node) : undefined;
  const value = !initializer
    ? UNDEFINED_VALUE
    : used
      ? lowerMembers(body, initializer, used)
      : body.expression(initializer);
  body.localObjects.delete(node);
  if (used && value.members && ts.isIdentifier(name))
    declareLocalObject(body, node, used.keys, value.members);
  else bind(body, name, value);
}

/** Functions can be called before their declarations, so they are created first. */
function openScope(body: Body, statements: readonly ts.Statement[]): void {
  const declared = declaredIn(statements).filter((one) => !isTopLevel(one));
  enterScope(
    body,
    declared.filter((one) => body.world.scopes.mainDeclarationOf(one) === one),
  );
  for (const one of declared.filter(ts.isFunctionDeclaration))
    initializeVariable(body, one, createClosure(body, one));
}

function lowerAccepted(body: Body, node: ts.Statement): void {
  const declare = ({ declarations }: ts.VariableDeclarationList): void => {
    for (const declaration of declarations) body.at(declaration, () => lowerDeclaration(body, declaration));
  };
  if (hasModifier(node, ts.SyntaxKind.DeclareKeyword)) return;
  const hoisted = hoistedVarOf(node);
  if (hoisted !== undefined) initializeVariable(body, hoisted, readVariable(body, node));
  else if (ts.isExpressionStatement(node)) body.expression(node.expression);
  else if (ts.isVariableStatement(node)) declare(node.declarationList);
  else if (ts.isBlock(node)) lowerScope(body, node.statements);
  else if (ts.isIfStatement(node)) {
    const { thenStatement, elseStatement } = node;
    const otherwise = (): void => elseStatement && body.statement(elseStatement);
    body.branch(lowerCondition(body, node.expression), () => body.statement(thenStatement), otherwise);
  } else if (ts.isReturnStatement(node))
    lowerReturn(body, node.expression ? lowerResult(body, node.expression) : UNDEFINED_VALUE);
  else if (ts.isIterationStatement(node, false)) lowerLoop(body, node, declare);
  else if (ts.isBreakOrContinueStatement(node)) lowerJump(body, node);
  else if (ts.isSwitchStatement(node)) lowerSwitch(body, node);
  else if (ts.isThrowStatement(node)) lowerThrow(body, unwrapped(node.expression));
  else if (ts.isTryStatement(node)) lowerTry(body, node);
  else if (ts.isClassDeclaration(node)) lowerStatics(body, node);
  else if (ts.isLabeledStatement(node))
    body.enclose("block", (target) =>
      within(body, [{ kind: "break", statement: node, target }], () => body.statement(node.statement)),
    );
  else if (ts.isExportAssignment(node) && ts.isIdentifier(node.expression))
    initializeIfRead(body, node, () => body.expression(node.expression));
  else if (ts.isExportAssignment(node)) initializeVariable(body, node, body.expression(node.expression));
}

/**
 * Where nothing catches, `throw new Error("text")` needs no error object, and so no heap. The library's own
 * errors are deferred otherwise.
 */
function lowerThrow(body: Body, node: ts.Expression): void {
  const { world } = body;
  const { originOf } = world.program;
  const needsObject = body.isSet(world.catches) && originOf(node) === "app";
  if (ts.isNewExpression(node) && node.arguments?.length === 1 && !needsObject) {
    const [message] = node.arguments;
    const declaration = classNamed(world, node.expression);
    // `throwError` can create only JavaScript's own errors, and not those of `tardigrade/app`.
    const isCaught = declaration && world.program.isAppApi(declaration) && body.isSet(world.catches);
    const hasShortForm = declaration && originOf(declaration) === "library" && !isCaught;
    if (hasShortForm && message && ts.isStringLiteralLike(message)) {
      throwError(body, node.expression.getText(), message.text);
      return;
    }
  }
  const value = body.expression(node);
  const savedSite = ts.isIdentifier(node)
    ? body.caughtSites.get(world.program.declarationOf(node))
    : undefined;
  if (body.isReachable) throwValue(body, value, savedSite);
}

export function lowerStatics(body: Body, node: ts.ClassLikeDeclaration): void {
  // A class of a package is judged only if it is used.
  if (isJavaScript(node)) evaluateClassHead(body, node);
  else classShape(body.world, node);
  const base = baseNameOf(node);
  if (base !== undefined) requireDeclaredClass(body, base);
  if (body.world.scopes.isUsedEarly(node)) initializeVariable(body, node, UNDEFINED_VALUE);
  for (const member of node.members.filter(isStatic)) {
    if (ts.isClassStaticBlockDeclaration(member)) body.statement(member.body);
    else if (ts.isPropertyDeclaration(member))
      initializeVariable(
        body,
        member,
        member.initializer ? body.expression(member.initializer) : UNDEFINED_VALUE,
      );
  }
}

/**
 * First the index of the matching clause is found. Then each clause runs if that index is not above its own.
 */
function lowerSwitch(body: Body, node: ts.SwitchStatement): void {
  const { clauses } = node.caseBlock;
  const value = body.hold(body.expression(node.expression));
  openScope(
    body,
    clauses.flatMap((clause) => [...clause.statements]),
  );
  const chosen = body.temporary("i32");
  const entries = new Map<number, Facts>();
  body.enclose("block", (found) => {
    const choose = (index: number): void => {
      body.emit(`${chosen} = ${index};`);
      entries.set(index, body.facts);
      body.jump(found);
    };
    for (const [index, clause] of clauses.entries()) {
      if (ts.isCaseClause(clause) && body.isReachable)
        body.branch(strictEquality(body, value, body.expression(clause.expression)), () => choose(index));
    }
    const fallback = clauses.findIndex(ts.isDefaultClause);
    choose(fallback < 0 ? clauses.length : fallback);
  });
  body.enclose("block", (target) => {
    const anywhere = body.facts;
    let facts: Facts;
    for (const [index, clause] of clauses.entries()) {
      const lowered = body.apart(joinFacts(facts, entries.get(index)), () =>
        within(body, [{ kind: "break", statement: node, target }], () => {
          for (const statement of clause.statements) body.statement(statement);
        }),
      );
      body.facts = anywhere;
      body.add({
        kind: "if",
        test: `(${chosen} <= ${index})`,
        yes: lowered.statements,
        no: [],
        node: clause,
      });
      facts = lowered.facts;
    }
    body.facts = joinFacts(facts, entries.get(clauses.length));
  });
}
