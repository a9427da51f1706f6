/** Compares two versions of a file, and says how far the effects of the edit can reach. */
import ts from "typescript";
import { hasModifier, isFunctionNode, isGenerator, walk } from "./syntax.ts";

/** An edit that reaches the `program` changes something that the front end decides only once. */
export type Reach = "file" | "importers" | "program";

export function reachOf(before: ts.SourceFile, after: ts.SourceFile): Reach {
  if (fixedPartsOf(before) !== fixedPartsOf(after)) return "program";
  return spell(before, isSealedBody) === spell(after, isSealedBody) ? "file" : "importers";
}

/** Spells what decides the order of the modules, their exports, and the fields of shapes. */
function fixedPartsOf(file: ts.SourceFile): string {
  const parts: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isClassLike(node)) parts.push(spell(node, (one) => isBody(one) || isPlainNumber(one)));
    else if (isFixed(node)) parts.push(spell(node, isBody));
    else if (hasModifier(node, ts.SyntaxKind.ExportKeyword) && !ts.isInterfaceDeclaration(node))
      parts.push(spell(node, (one) => isBody(one) || isInitializer(one)));
    ts.forEachChild(node, visit);
  };
  visit(file);
  return parts.join();
}

function isFixed(node: ts.Node): boolean {
  return (
    ts.isImportDeclaration(node) ||
    ts.isImportEqualsDeclaration(node) ||
    ts.isExportDeclaration(node) ||
    ts.isExportAssignment(node) ||
    ts.isEnumDeclaration(node) ||
    ts.isModuleDeclaration(node) ||
    ts.isTypeAliasDeclaration(node) ||
    (ts.isCallExpression(node) && node.expression.getText() === "Symbol")
  );
}

/** A constructor's body does not count, because it decides which fields can be undefined. */
function isBody(node: ts.Node): boolean {
  const { parent } = node;
  return isFunctionNode(parent) && parent.body === node && !ts.isConstructorDeclaration(parent);
}

function isInitializer(node: ts.Node): boolean {
  return ts.isVariableDeclaration(node.parent) && node.parent.initializer === node;
}

function isPlainNumber(node: ts.Node): boolean {
  return ts.isNumericLiteral(node) && (node.parent as ts.NamedDeclaration).name !== node;
}

/** Whether this is the body of a function whose type does not depend on it. */
function isSealedBody(node: ts.Node): boolean {
  if (!isBody(node)) return false;
  const owner = node.parent as ts.FunctionLikeDeclaration;
  if (owner.type !== undefined) return true;
  let givesValue = isGenerator(owner);
  walk(node, (inner) => {
    givesValue ||= ts.isReturnStatement(inner) && inner.expression !== undefined;
    return !isFunctionNode(inner);
  });
  // Other functions have the result `never` if they always throw.
  return !givesValue && (ts.isFunctionDeclaration(owner) || ts.isClassLike(owner.parent));
}

/** Returns the text of a node without some of the nodes in it, and without the comments before nodes. */
function spell(node: ts.Node, isLeftOut: (node: ts.Node) => boolean, file = node.getSourceFile()): string {
  let text = "";
  let at = node.getStart(file);
  ts.forEachChild(node, (child) => {
    text += `${file.text.slice(at, child.pos)}(${isLeftOut(child) ? "" : spell(child, isLeftOut, file)})`;
    at = child.end;
  });
  return text + file.text.slice(at, node.end);
}
