/** Rejects syntax which firmware cannot use, when lowering reaches it, and says what to write instead. */

import ts from "typescript";
import { isSloppy, isTopLevel } from "../../analyse/module-syntax.ts";
import { Refusal } from "../../analyse/problems.ts";
import type { Program } from "../../analyse/program.ts";
import { thisOwnerOf, unitNodeOf } from "../../analyse/scopes.ts";
import {
  hasModifier,
  isAssigned,
  isAssignment,
  isAsync,
  isGenerator,
  isReference,
  isStatic,
  keyOf,
  parametersOf,
  walk,
} from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import type { World } from "../../infer/world.ts";

/** Checks a statement, an expression or a member of a class, without the code inside it. */
export function requireSupportedSyntax({ program, supported }: World, node: ts.Node): void {
  if (supported.has(node)) return;
  const message = statementProblem(program, node) ?? expressionProblem(node) ?? memberProblem(node);
  if (
    message !== undefined &&
    program.originOf(node) === "app" &&
    !hasModifier(node, ts.SyntaxKind.DeclareKeyword)
  )
    throw new Refusal(node, message);
  supported.add(node);
}

export function requireSupportedFunction({ world, unit: { node } }: Body): void {
  if (isAsync(node) && isGenerator(node))
    throw new Refusal(
      node,
      "Async generators are not supported. Write an async function that takes a callback.",
    );
  const list = world.scopes.argumentsOf(node);
  if (list === undefined || !isSloppy(list.parent)) return;
  const isChanged = parametersOf(node).some((parameter) => !world.scopes.isConstant(parameter));
  walk(node, (use) => {
    if (
      !isReference(use) ||
      world.program.declarationOf(use) !== list ||
      ts.isPropertyAccessExpression(use.parent)
    )
      return;
    if (isChanged || (parametersOf(node).length > 0 && isAssigned(use.parent)))
      throw new Refusal(
        use,
        'Outside strict mode, `arguments` changes with the parameters, which is not supported. Add "use strict".',
      );
  });
}

function statementProblem({ checker }: Program, node: ts.Node): string | undefined {
  const list = ts.isVariableStatement(node)
    ? node.declarationList
    : ts.isForOfStatement(node) || ts.isForStatement(node)
      ? node.initializer
      : undefined;
  if (list && list.flags & ts.NodeFlags.Using) return "`using` is not supported. Write `try` and `finally`.";
  if (ts.isForInStatement(node) && node.initializer.getText() === "let")
    return "A variable named let is not supported. Give it another name.";
  if (ts.isWithStatement(node)) return "`with` is not supported. Write the object before each property.";
  if (
    ts.isEnumDeclaration(node) &&
    node.members.some((member) => checker.getConstantValue(member) === undefined)
  )
    return "An enum's members must be constants. Write a number or a string.";
  if (
    (ts.isClassLike(node) && !isTopLevel(ts.findAncestor(node, ts.isStatement) as ts.Node)) ||
    (ts.isClassLike(node) && !ts.isSourceFile(unitNodeOf(node)))
  )
    return "A class must be declared at the top level of a file. Move it there, and pass what it needs to its constructor.";
  if (ts.isForOfStatement(node) && node.awaitModifier)
    return "`for await` is not supported. Write `await` inside the loop.";

  if (ts.isReturnStatement(node) && node.expression && ts.isConstructorDeclaration(unitNodeOf(node)))
    return "A constructor cannot return a value. Write a static method that returns the object.";

  return undefined;
}

function expressionProblem(node: ts.Node): string | undefined {
  if (
    ts.isPropertyAccessExpression(node) &&
    node.name.text === "callee" &&
    node.expression.getText() === "arguments"
  )
    return "`arguments.callee` is not supported. Give the function a name.";
  if (isAssignment(node) && node.left.getText().endsWith(".prototype.then"))
    return "then is not supported. Give it another name, and use it explicitly.";
  if (ts.isTaggedTemplateExpression(node))
    return "Tagged templates are not supported. Call the function with arguments.";
  if (ts.isPrivateIdentifier(node)) return "`#name in` is not supported. Use `instanceof`.";
  if (ts.canHaveDecorators(node) && ts.getDecorators(node))
    return "Decorators are not supported. Call the function yourself.";
  if (ts.isMetaProperty(node))
    return `\`${node.getText()}\` is not supported. Pass the value as an argument.`;
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword)
    return "`import()` is not supported. Write an import statement at the top of the file.";
  if (ts.isAwaitExpression(node) && ts.isSourceFile(unitNodeOf(node)))
    return "`await` at the top level is not supported. Put it into `export async function setup()`.";
  if (node.kind === ts.SyntaxKind.ThisKeyword || node.kind === ts.SyntaxKind.SuperKeyword) {
    const owner = thisOwnerOf(node);
    if (
      node.kind === ts.SyntaxKind.SuperKeyword &&
      owner.parent &&
      ts.isObjectLiteralExpression(owner.parent)
    )
      return "`super` is not supported in an object literal. Use a class.";
    const isInitializer = ts.isSourceFile(owner) && ts.findAncestor(node, ts.isClassLike) !== undefined;
    if (
      isInitializer ||
      (isStatic(owner) && (ts.isAccessor(owner) || node.kind === ts.SyntaxKind.SuperKeyword))
    )
      return `\`${node.getText()}\` is not supported in static code. Write the name of the class.`;
  }
  return undefined;
}

function memberProblem(node: ts.Node): string | undefined {
  if (!ts.isClassElement(node) && !ts.isObjectLiteralElement(node)) return undefined;
  if (hasModifier(node, ts.SyntaxKind.AccessorKeyword))
    return "`accessor` is not supported. Write a plain field.";
  if (node.name === undefined) return undefined;
  const key = keyOf(node.name);
  if (ts.isClassLike(node.parent) && key === undefined)
    return "A member of a class must have a plain name, or be [Symbol.iterator].";
  if (key === "then") return `${key} is not supported. Give it another name, and use it explicitly.`;
  return undefined;
}
