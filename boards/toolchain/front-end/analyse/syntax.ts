/** Small questions about TypeScript's syntax tree that several passes ask. */
import ts from "typescript";

export type FunctionNode =
  | ts.FunctionDeclaration
  | ts.FunctionExpression
  | ts.ArrowFunction
  | ts.MethodDeclaration
  | ts.AccessorDeclaration
  | ts.ConstructorDeclaration;

export type FieldNode = ts.PropertyDeclaration | ts.ParameterDeclaration;

/** A symbol stands for a key with this prefix, which hides it as that of a private name does. */
export const SYMBOL_PREFIX = "\0@";
export const ITERATOR_KEY: string = `${SYMBOL_PREFIX}iterator`;
export const SYMBOL_KEYS: ReadonlyMap<string, string> = new Map(
  ["iterator", "asyncIterator", "toStringTag"].map((name) => [`Symbol.${name}`, SYMBOL_PREFIX + name]),
);

export function isPrivateKey(key: string): boolean {
  return key.startsWith("\0") && !key.startsWith(SYMBOL_PREFIX);
}

export function isFunctionNode(node: ts.Node): node is FunctionNode {
  return ts.isFunctionLike(node) && "body" in node && node.body !== undefined;
}

export function hasModifier(node: ts.Node, kind: ts.SyntaxKind): boolean {
  return ts.canHaveModifiers(node) && (ts.getModifiers(node)?.some((one) => one.kind === kind) ?? false);
}

export function isStatic(node: ts.Node): boolean {
  return hasModifier(node, ts.SyntaxKind.StaticKeyword) || ts.isClassStaticBlockDeclaration(node);
}

export function isGenerator(node: ts.Node): boolean {
  return isFunctionNode(node) && node.asteriskToken !== undefined;
}

/** Whether a function can return in its middle and continue there later (suspension.ts). */
export function isResumable(node: ts.Node): boolean {
  return isAsync(node) || isGenerator(node);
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
  return isWrapper(node) ? unwrapped(node.expression) : node;
}

function isWrapper(
  node: ts.Node,
): node is ts.ParenthesizedExpression | ts.NonNullExpression | ts.SatisfiesExpression {
  return ts.isParenthesizedExpression(node) || ts.isNonNullExpression(node) || ts.isSatisfiesExpression(node);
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

/** A class keeps the keys of its private names when an edit above it moves it. */
const firstPositions = new WeakMap<ts.Node, number>();

/** Returns the key of a member whose name is written out. A private name belongs to its class alone. */
export function keyOf(name: ts.Node): string | undefined {
  if (ts.isComputedPropertyName(name)) return SYMBOL_KEYS.get(name.expression.getText());
  if (ts.isPrivateIdentifier(name)) {
    const declares = (node: ts.Node): node is ts.ClassLikeDeclaration =>
      ts.isClassLike(node) && node.members.some((member) => nameOf(member) === name.text);
    const owner = ts.findAncestor(name, declares);
    if (owner && !firstPositions.has(owner)) firstPositions.set(owner, owner.pos);
    return `\0${owner?.name?.text}${owner && firstPositions.get(owner)}${name.text}`;
  }
  if (ts.isNumericLiteral(name)) return `${Number(name.text)}`;
  return ts.isIdentifier(name) || ts.isStringLiteralLike(name) ? name.text : undefined;
}

export function nameOf(node: ts.Node): string | undefined {
  const name = ts.getNameOfDeclaration(node as ts.Declaration);
  return name && (ts.isIdentifier(name) || ts.isPrivateIdentifier(name)) ? name.text : undefined;
}

/** Whether this declares a variable with `let` or `var`. */
export function isChangeable(node: ts.Node): boolean {
  return (
    (ts.isVariableDeclaration(node) || ts.isBindingElement(node)) &&
    !(ts.getCombinedNodeFlags(node) & ts.NodeFlags.Const)
  );
}

const implicit = new WeakMap<ts.Node, Map<string, ts.Identifier>>();

/** Returns the variable that a file or the body of a function has without declaring it. */
export function implicitVariable(
  parent: ts.Node,
  name: "arguments" | "module" | "exports" | "this",
): ts.Identifier {
  const known = implicit.get(parent) ?? new Map<string, ts.Identifier>();
  const variable = known.get(name) ?? Object.assign(ts.factory.createIdentifier(name), { parent });
  implicit.set(parent, known.set(name, variable));
  return variable;
}

/** Returns the property `name` of a function or a class. */
export function functionNameOf(node: ts.Node): string {
  let { parent } = node;
  while (ts.isParenthesizedExpression(parent)) parent = parent.parent;
  const own = (node as ts.NamedDeclaration).name;
  const name =
    own ??
    (isAssignment(parent)
      ? parent.left
      : "initializer" in parent
        ? (parent as ts.VariableDeclaration).name
        : undefined);
  if (name === undefined) return ts.isExportAssignment(parent) || ts.isSourceFile(parent) ? "default" : "";
  return ts.isPrivateIdentifier(name) ? name.text : (keyOf(name) ?? "");
}

/** Whether an expression is the target of an assignment, also inside a destructuring pattern. */
export function isAssigned(node: ts.Node): boolean {
  const { parent } = node;
  if (isAssignment(parent)) return parent.left === node;
  if (isIncrement(parent)) return true;
  if (ts.isForOfStatement(parent) || ts.isForInStatement(parent)) return parent.initializer === node;
  if (ts.isPropertyAssignment(parent)) return parent.initializer === node && isAssigned(parent.parent);
  if (ts.isShorthandPropertyAssignment(parent)) return parent.name === node && isAssigned(parent.parent);
  if (ts.isSpreadAssignment(parent)) return isAssigned(parent.parent);
  const isTransparent =
    isWrapper(parent) ||
    ts.isAssertionExpression(parent) ||
    ts.isArrayLiteralExpression(parent) ||
    ts.isSpreadElement(parent);
  return isTransparent && isAssigned(parent);
}

export function constructorOf(declaration: ts.ClassLikeDeclaration): ts.ConstructorDeclaration | undefined {
  return declaration.members.filter(ts.isConstructorDeclaration).find(({ body }) => body !== undefined);
}

export function fieldsOf(declaration: ts.ClassLikeDeclaration): readonly FieldNode[] {
  const written = constructorOf(declaration);
  const parameters =
    written?.parameters.filter((one) => ts.isParameterPropertyDeclaration(one, written)) ?? [];
  const isReal = (member: ts.Node): boolean =>
    !isStatic(member) &&
    !hasModifier(member, ts.SyntaxKind.DeclareKeyword) &&
    !hasModifier(member, ts.SyntaxKind.AbstractKeyword);
  return [...parameters, ...declaration.members.filter(ts.isPropertyDeclaration).filter(isReal)];
}

export function commentOf(node: ts.Node): string {
  return node.getSourceFile().text.slice(node.pos, node.getStart());
}

/** Returns the position that Node names for a failure here. In a chain of calls, that is the name after the last dot. */
export function placeOf(node: ts.Node): number {
  if (ts.isCallExpression(node)) return placeOf(node.expression);
  if (ts.isElementAccessExpression(node)) return node.argumentExpression.getFullStart() - 1;
  return (ts.isPropertyAccessExpression(node) ? node.name : node).getStart();
}
