/** Questions about the kind of a file, and about its imports. */
import ts from "typescript";
import { hasModifier, isFunctionNode } from "./syntax.ts";

export function isJavaScript(node: ts.Node): boolean {
  return (node.flags & ts.NodeFlags.JavaScriptFile) !== 0;
}

export function isJsonFile(file: ts.SourceFile): boolean {
  return file.fileName.endsWith(".json");
}

/** A JSON file counts as CommonJS, because it too exports one value. */
export function isCommonJs(file: ts.SourceFile): boolean {
  const isModuleSyntax = (node: ts.Node): boolean =>
    ts.isImportDeclaration(node) ||
    ts.isExportDeclaration(node) ||
    ts.isExportAssignment(node) ||
    hasModifier(node, ts.SyntaxKind.ExportKeyword);
  return /\.(c?js|json)$/.test(file.fileName) && !file.statements.some(isModuleSyntax);
}

/** Whether a node lies outside JavaScript's strict mode. */
export function isSloppy(node: ts.Node): boolean {
  const isStrict = (scope: ts.Node): boolean => {
    const code = isFunctionNode(scope) ? scope.body : ts.isSourceFile(scope) ? scope : undefined;
    for (const one of code && "statements" in code ? code.statements : []) {
      if (!ts.isExpressionStatement(one) || !ts.isStringLiteral(one.expression)) break;
      if (one.expression.getText().slice(1, -1) === "use strict") return true;
    }
    return ts.isClassLike(scope);
  };
  return isCommonJs(node.getSourceFile()) && ts.findAncestor(node, isStrict) === undefined;
}

/** Returns the name of the module whose code a statement imports or exports again. */
export function moduleNameOf(node: ts.Node): ts.Expression | undefined {
  if (ts.isImportDeclaration(node)) return node.importClause?.isTypeOnly ? undefined : node.moduleSpecifier;
  if (ts.isExportDeclaration(node)) return node.isTypeOnly ? undefined : node.moduleSpecifier;
  const reference = ts.isImportEqualsDeclaration(node) && !node.isTypeOnly && node.moduleReference;
  return reference && ts.isExternalModuleReference(reference) ? reference.expression : undefined;
}

/** Returns the declarations of the names that a statement imports or exports again. */
export function importsOf(node: ts.Node): readonly ts.NamedDeclaration[] {
  if (ts.isImportEqualsDeclaration(node)) return [node];
  const clause = ts.isImportDeclaration(node) ? node.importClause : undefined;
  const names = ts.isExportDeclaration(node) ? node.exportClause : clause?.namedBindings;
  return [
    ...(clause?.name ? [clause] : []),
    ...(names && "elements" in names ? names.elements : names ? [names] : []),
  ];
}

export function isImport(node: ts.Node): boolean {
  return (
    ts.isImportOrExportSpecifier(node) ||
    ts.isImportClause(node) ||
    ts.isNamespaceImport(node) ||
    ts.isNamespaceExport(node) ||
    ts.isImportEqualsDeclaration(node)
  );
}

/** Whether a statement stands directly in a file or a namespace. */
export function isTopLevel({ parent }: ts.Node): boolean {
  return ts.isSourceFile(parent) || ts.isModuleBlock(parent);
}

/** Returns the statement itself, or for a namespace the statements in it. */
export function withoutNamespaces(node: ts.Node): readonly ts.Statement[] {
  if (ts.isModuleBlock(node)) return node.statements.flatMap(withoutNamespaces);
  if (!ts.isModuleDeclaration(node)) return [node as ts.Statement];
  return node.body && !hasModifier(node, ts.SyntaxKind.DeclareKeyword) ? withoutNamespaces(node.body) : [];
}
