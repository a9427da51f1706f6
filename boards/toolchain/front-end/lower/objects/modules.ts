/** Runs modules. A CommonJS module runs when it is first required, and has `module` and `exports`. */

import ts from "typescript";
import {
  importsOf,
  isCommonJs,
  isJavaScript,
  isJsonFile,
  moduleNameOf,
} from "../../analyse/module-syntax.ts";
import { isGlobal } from "../../analyse/scopes.ts";
import { implicitVariable, isFunctionNode } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { callDeclared, functionValue, unitOf } from "../calls/calls.ts";
import { addField, allocateObject, staticObject, storeField } from "../operations/objects.ts";
import { initializeVariable, readVariable } from "../operations/variables.ts";
import { openShape } from "./extensions.ts";
import { readMember } from "./members.ts";

export function runModule(body: Body, file: ts.SourceFile): void {
  const { world } = body;
  const run = (): Value => callDeclared(body, file, { given: [] });
  if (!isCommonJs(file)) return void run();
  const isLoaded = world.memo(file, "is loaded", () => world.uniqueName("isLoaded"));
  world.declarations.set(isLoaded, `let ${isLoaded}: bool = false;`);
  body.branch(body.test(`!${isLoaded}`), () => {
    body.emit(`${isLoaded} = true;`);
    run();
  });
}

export function lowerRequire(body: Body, { arguments: [name] }: ts.CallExpression): Value {
  if (name === undefined || !ts.isStringLiteralLike(name))
    return body.refuse("`require` needs the name of a module as a literal string.");
  const file = body.world.program.fileOf(name);
  if (file === undefined || file.isDeclarationFile)
    return body.refuse(
      `The module "${name.text}" is not installed, or is one of Node's, which a board lacks.`,
    );
  if (!isCommonJs(file))
    return body.refuse(`"${name.text}" is an ES module, which needs \`import\` instead of \`require\`.`);
  runModule(body, file);
  return exportsOf(body, file);
}

/** Sets the variables that a file has before its first statement. */
export function enterModule(body: Body, file: ts.SourceFile): void {
  const { world } = body;
  if (isCommonJs(file)) {
    const json = isJsonFile(file) ? file.statements.find(ts.isExpressionStatement) : undefined;
    const exports = json
      ? body.expression(json.expression)
      : staticObject(world, openShape(world, file, "exports"));
    const shape = openShape(world, file, "module");
    const field = shape.fields.get("exports") ?? addField(world, shape, "exports");
    const module = allocateObject(body, shape);
    storeField(body, module, field, exports);
    initializeVariable(body, implicitVariable(file, "module"), module);
    for (const name of ["exports", "this"] as const)
      initializeIfRead(body, implicitVariable(file, name), () => exports);
  } else initializeIfRead(body, implicitVariable(file, "this"), () => UNDEFINED_VALUE);
  for (const statement of file.statements) {
    const name = moduleNameOf(statement);
    const source = name && world.program.fileOf(name);
    if (source && isCommonJs(source))
      for (const one of importsOf(statement))
        initializeIfRead(body, one, () => body.at(one, () => importedValue(body, one, source)));
    if (ts.isFunctionDeclaration(statement) && !world.scopes.isConstant(statement))
      initializeVariable(body, statement, functionValue(world, unitOf(world, statement)));
  }
}

/** Whether this declares a global of a package that nothing reads, and whose value has no effect. */
export function isNeedless(body: Body, node: ts.VariableDeclaration): boolean {
  const { world } = body;
  if (!isGlobal(node) || !isJavaScript(node) || !ts.isIdentifier(node.name) || !world.scopes.isConstant(node))
    return false;
  const isPure = (part: ts.Node): boolean => {
    if (isFunctionNode(part) || ts.isToken(part)) return true;
    const isBuiltIn = (name: ts.Node): boolean => {
      const declaration = ts.isIdentifier(name) ? world.program.declarationOf(name) : undefined;
      return declaration !== undefined && world.program.originOf(declaration) === "standard";
    };
    if (ts.isCallExpression(part) || ts.isNewExpression(part)) {
      const given = part.arguments ?? [];
      const isMarked = part.getFullText().slice(0, part.getLeadingTriviaWidth()).includes("__PURE__");
      const isCreation =
        isBuiltIn(part.expression) &&
        /^(Symbol|BigInt|RegExp|Text..coder|\w*(Map|Set|Array))$/.test(part.expression.getText());
      return (isMarked || (isCreation && !given.some(ts.isIdentifier))) && given.every(isPure);
    }
    if (ts.isPropertyAccessExpression(part)) return isBuiltIn(part.expression);
    const isPlain =
      ts.isArrayLiteralExpression(part) ||
      ts.isObjectLiteralExpression(part) ||
      ts.isPropertyAssignment(part) ||
      ts.isShorthandPropertyAssignment(part) ||
      (ts.isPrefixUnaryExpression(part) && ts.isNumericLiteral(part.operand));
    return isPlain && !ts.forEachChild(part, (child) => !isPure(child));
  };
  return (
    world.memo(node, "is pure", () => node.initializer !== undefined && isPure(node.initializer)) &&
    !isRead(body, node)
  );
}

export function initializeIfRead(body: Body, variable: ts.Node, evaluate: () => Value): void {
  if (isRead(body, variable)) initializeVariable(body, variable, evaluate());
}

function isRead(body: Body, variable: ts.Node): boolean {
  return body.isSet(body.world.flag(body.world.scopes.mainDeclarationOf(variable), "is read"));
}

function exportsOf(body: Body, file: ts.SourceFile): Value {
  return readMember(body, readVariable(body, implicitVariable(file, "module")), "exports");
}

/** As for TypeScript and bundlers, a module that was compiled from an ES module keeps its default export. */
function importedValue(body: Body, node: ts.Node, file: ts.SourceFile): Value {
  const exports = exportsOf(body, file);
  const key = ts.isImportOrExportSpecifier(node) ? (node.propertyName ?? node.name).text : undefined;
  if (key !== undefined && key !== "default") return readMember(body, exports, key);
  return key !== undefined || ts.isImportClause(node) ? body.library("defaultExportOf", exports) : exports;
}
