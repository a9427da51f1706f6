/** The pass that rejects syntax which firmware cannot use, and says what to write instead. */
import ts from "typescript";
import { type Problem, problemAt } from "./problems.ts";
import type { Program } from "./program.ts";
import { thisOwnerOf, unitNodeOf } from "./scopes.ts";
import { hasModifier, isStatic, keyOf, walk } from "./syntax.ts";

export function unsupportedSyntax(program: Program): readonly Problem[] {
  const problems: Problem[] = [];
  for (const file of program.modules)
    walk(file, (node) => {
      if (hasModifier(node, ts.SyntaxKind.DeclareKeyword)) return false;
      const message =
        statementProblem(program, node) ?? expressionProblem(node) ?? memberProblem(program, node);
      if (message !== undefined) problems.push(problemAt(node, message));
      return message === undefined;
    });
  return problems;
}

function statementProblem({ checker, declarationOf }: Program, node: ts.Node): string | undefined {
  const exported =
    ts.isExportAssignment(node) && ts.isIdentifier(node.expression) && declarationOf(node.expression);
  if (exported && ts.getCombinedNodeFlags(exported) & ts.NodeFlags.Let)
    return "`export default` of a `let` is not supported. Export the variable by its name, or a const.";
  if (ts.isVariableDeclarationList(node)) {
    if ((node.flags & ts.NodeFlags.BlockScoped) === 0)
      return "`var` is not supported. Write `let` or `const`.";
    if (node.flags & ts.NodeFlags.Using) return "`using` is not supported. Write `try` and `finally`.";
  }
  if (ts.isModuleDeclaration(node))
    return "Namespaces are not supported. Put the code into a file of its own, and import it.";
  if (ts.isImportEqualsDeclaration(node))
    return '`require` is not supported. Write `import { name } from "./file"`.';
  if (ts.isClassExpression(node) || (ts.isClassDeclaration(node) && !ts.isSourceFile(node.parent)))
    return "A class must be declared at the top level of a file. Move it there, and pass what it needs to its constructor.";
  if (ts.isForOfStatement(node) && node.awaitModifier)
    return "`for await` is not supported. Write `await` inside the loop.";
  const listed = ts.isForInStatement(node) && checker.getTypeAtLocation(node.expression);
  if (listed && !(listed.flags & ts.TypeFlags.Any) && checker.isArrayLikeType(listed))
    return "`for…in` gives an array's indexes as strings. Write `for (const [index, value] of array.entries())`.";
  if (ts.isReturnStatement(node) && node.expression && ts.isConstructorDeclaration(unitNodeOf(node)))
    return "A constructor cannot return a value. Write a static method that returns the object.";
  if ("asteriskToken" in node && node.asteriskToken)
    return "Generators are not supported. Return an array, or take a callback.";
  return undefined;
}

function expressionProblem(node: ts.Node): string | undefined {
  if (ts.isRegularExpressionLiteral(node))
    return "Regular expressions are not supported. Use indexOf, startsWith, split or a loop over the characters.";
  if (ts.isTaggedTemplateExpression(node))
    return "Tagged templates are not supported. Call the function with arguments.";
  if (ts.isPrivateIdentifier(node) && ts.isBinaryExpression(node.parent))
    return "`#name in` is not supported. Use `instanceof`.";
  if (ts.isDecorator(node)) return "Decorators are not supported. Call the function yourself.";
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
    if (ts.isSourceFile(owner) || isStatic(owner))
      return `\`${node.getText()}\` is not supported in static code. Write the name of the class.`;
  }
  return undefined;
}

function memberProblem({ checker }: Program, node: ts.Node): string | undefined {
  if (ts.isEnumMember(node) && checker.getConstantValue(node) === undefined)
    return "An enum's members must be constants. Write a number or a string.";
  if (!ts.isClassElement(node) && !ts.isObjectLiteralElement(node)) return undefined;
  const isInClass = ts.isClassDeclaration(node.parent);
  if (!isInClass && !ts.isObjectLiteralExpression(node.parent)) return undefined;
  if (!isInClass && ts.isAccessor(node))
    return "An object literal cannot have accessors. Write a method, or use a class.";
  if (hasModifier(node, ts.SyntaxKind.AccessorKeyword))
    return "`accessor` is not supported. Write a plain field.";
  if (node.name === undefined) return undefined;
  if (isInClass && ts.isComputedPropertyName(node.name))
    return "A member of a class must have a plain name. To make a class iterable, give it a method that returns an array.";
  const key = keyOf(node.name);
  if (key === "valueOf" || key === "then" || key === "__proto__")
    return `${key} is not supported. Give it another name, and use it explicitly.`;
  return undefined;
}
