/** Small questions about TypeScript's syntax tree that several passes ask. */
import ts from "typescript";

export type FunctionNode =
  | ts.FunctionDeclaration
  | ts.FunctionExpression
  | ts.ArrowFunction
  | ts.MethodDeclaration
  | ts.AccessorDeclaration
  | ts.ConstructorDeclaration;

export function isFunctionNode(node: ts.Node): node is FunctionNode {
  return ts.isFunctionLike(node) && "body" in node && node.body !== undefined;
}

export function hasModifier(node: ts.Node, kind: ts.SyntaxKind): boolean {
  return ts.canHaveModifiers(node) && (ts.getModifiers(node)?.some((one) => one.kind === kind) ?? false);
}

export function isStatic(node: ts.Node): boolean {
  return hasModifier(node, ts.SyntaxKind.StaticKeyword) || ts.isClassStaticBlockDeclaration(node);
}

export function isAsync(node: ts.Node): boolean {
  return hasModifier(node, ts.SyntaxKind.AsyncKeyword);
}

/** Returns a function's parameters without the one that only declares the type of `this`. */
export function parametersOf(node: ts.Node): readonly ts.ParameterDeclaration[] {
  if (!ts.isFunctionLike(node)) return [];
  return node.parameters.filter(({ name }) => !ts.isIdentifier(name) || name.text !== "this");
}

/** Removes parentheses, `!` and `satisfies`, which do nothing when the program runs. */
export function unwrapped(node: ts.Expression): ts.Expression {
  const isWrapper =
    ts.isParenthesizedExpression(node) || ts.isNonNullExpression(node) || ts.isSatisfiesExpression(node);
  return isWrapper ? unwrapped(node.expression) : node;
}

/**
 * Visits every node below `root` that is code, and not a type. `visit` returns false to skip a node's
 * children.
 */
export function walk(root: ts.Node, visit: (node: ts.Node) => boolean | undefined): void {
  ts.forEachChild(root, (node) => {
    const isType =
      (ts.isTypeNode(node) && !ts.isExpressionWithTypeArguments(node)) ||
      ts.isInterfaceDeclaration(node) ||
      ts.isTypeAliasDeclaration(node) ||
      ts.isImportDeclaration(node) ||
      ts.isExportDeclaration(node);
    if (!isType && visit(node) !== false) walk(node, visit);
  });
}

export function isAssignment(node: ts.Node): node is ts.BinaryExpression {
  if (!ts.isBinaryExpression(node)) return false;
  const { kind } = node.operatorToken;
  return kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment;
}

export function isIncrement(node: ts.Node): node is ts.PrefixUnaryExpression | ts.PostfixUnaryExpression {
  if (!ts.isPrefixUnaryExpression(node) && !ts.isPostfixUnaryExpression(node)) return false;
  return node.operator === ts.SyntaxKind.PlusPlusToken || node.operator === ts.SyntaxKind.MinusMinusToken;
}

/** Whether a name refers to a declaration, as opposed to declaring something or naming a property. */
export function isReference(node: ts.Node): node is ts.Identifier {
  if (!ts.isIdentifier(node)) return false;
  const { parent } = node;
  if (ts.isShorthandPropertyAssignment(parent)) return true;
  if (ts.isBindingElement(parent) && parent.propertyName === node) return false;
  return !("name" in parent && parent.name === node) && !("label" in parent && parent.label === node);
}

/** Returns the variables that a binding name declares. */
export function bindingsOf(name: ts.BindingName): readonly ts.Declaration[] {
  if (ts.isIdentifier(name)) return [name.parent as ts.Declaration];
  return [...name.elements].flatMap((element) =>
    ts.isBindingElement(element) ? bindingsOf(element.name) : [],
  );
}

/** Returns the key of a member whose name is written out. A private name belongs to its class alone. */
export function keyOf(name: ts.Node): string | undefined {
  if (ts.isPrivateIdentifier(name)) {
    const owner = ts.findAncestor(name, ts.isClassLike);
    return `\0${owner?.name?.text}${owner?.pos}${name.text}`;
  }
  if (ts.isNumericLiteral(name)) return `${Number(name.text)}`;
  return ts.isIdentifier(name) || ts.isStringLiteralLike(name) ? name.text : undefined;
}

export function nameOf(node: ts.Node): string | undefined {
  const name = ts.getNameOfDeclaration(node as ts.Declaration);
  return name && (ts.isIdentifier(name) || ts.isPrivateIdentifier(name)) ? name.text : undefined;
}

/** Whether a node is the first argument of `new DataView`. */
export function isBufferOfDataView(node: ts.Node): boolean {
  const { parent } = node;
  return (
    ts.isNewExpression(parent) && parent.expression.getText() === "DataView" && parent.arguments?.[0] === node
  );
}
