/**
 * `var`. Such a variable exists from the start of its function, and is undefined at first. If every use comes
 * after an assignment, it need not be able to hold undefined, and is as fast as a `let`.
 */
import ts from "typescript";
import { isJavaScript, isSloppy } from "./module-syntax.ts";
import {
  bindingsOf,
  isFunctionNode,
  isReference,
  isResumable,
  nameOf,
  parametersOf,
  walk,
} from "./syntax.ts";

export function isVar(node: ts.Node): boolean {
  const root = ts.isBindingElement(node) ? ts.walkUpBindingElementsAndPatterns(node) : node;
  return (
    ts.isVariableDeclaration(root) &&
    ts.isVariableDeclarationList(root.parent) &&
    !(root.parent.flags & ts.NodeFlags.BlockScoped)
  );
}

/** Returns the `var` declarations of a file or of a function's body. */
export function varsIn(root: ts.Node): readonly ts.Node[] {
  const found: ts.Node[] = [];
  walk(root, (node) => {
    if (ts.isVariableDeclaration(node) && isVar(node)) found.push(...bindingsOf(node.name));
    const hoisted = hoistedVarOf(node);
    if (hoisted !== undefined) found.push(hoisted);
    return !isFunctionNode(node);
  });
  return found;
}

const hoistedVars = new WeakMap<ts.Node, ts.VariableDeclaration | undefined>();

/**
 * Outside strict mode, a function that is declared in a block is also assigned to a `var` of the same name
 * (ECMAScript, Annex B.3.2). Returns a declaration for that `var`, if code outside the block has the name.
 */
export function hoistedVarOf(node: ts.Node): ts.VariableDeclaration | undefined {
  if (!ts.isFunctionDeclaration(node) || !isJavaScript(node)) return undefined;
  if (!hoistedVars.has(node)) hoistedVars.set(node, newHoistedVar(node));
  return hoistedVars.get(node);
}

function newHoistedVar(node: ts.FunctionDeclaration): ts.VariableDeclaration | undefined {
  const text = nameOf(node) ?? "";
  const root = ts.findAncestor(
    node.parent,
    (one) => ts.isSourceFile(one) || isFunctionNode(one.parent),
  ) as ts.Node;
  if (node.parent === root || isResumable(node) || !isSloppy(node)) return undefined;
  let isMentioned = false;
  walk(root, (inner) => {
    isMentioned ||= isReference(inner) && inner.text === text;
    return inner !== node.parent;
  });
  // A parameter, a `let` or a `const` of that name prevents it.
  const others = root.parent ? parametersOf(root.parent).flatMap(({ name }) => bindingsOf(name)) : [];
  for (let scope = node.parent; scope !== root; scope = scope.parent)
    scope.parent.forEachChild((child) => {
      others.push(
        ...(declaredIn([child]).filter((one) => !ts.isFunctionDeclaration(one)) as ts.Declaration[]),
      );
    });
  if (!isMentioned || others.some((one) => nameOf(one) === text)) return undefined;
  const declaration = ts.factory.createVariableDeclaration(text);
  const statement = ts.factory.createVariableStatement(undefined, [declaration]);
  let parent = root;
  for (const part of [statement, statement.declarationList, declaration, declaration.name]) {
    Object.assign(part, {
      parent,
      pos: node.name?.pos,
      end: node.name?.end,
      flags: ts.NodeFlags.JavaScriptFile,
    });
    parent = part;
  }
  return declaration;
}

/** Whether this is the name in a `var` declaration that assigns a value. */
export function isAssigningVar(node: ts.Node): boolean {
  const declaration = node.parent as ts.VariableDeclaration;
  if (!ts.isIdentifier(node) || declaration.name !== node || !isVar(declaration)) return false;
  const loop = declaration.parent.parent;
  return (
    declaration.initializer !== undefined ||
    ts.isForInStatement(loop) ||
    ts.isForOfStatement(loop) ||
    ts.isBindingElement(node.parent)
  );
}

/** Whether every way from the start of `owner` to `use` assigns to a name that `isTarget` accepts. */
export function followsAssignment(
  use: ts.Node,
  owner: ts.Node,
  isTarget: (name: ts.Node) => boolean,
): boolean {
  const assigns = (node: ts.Node | undefined): boolean => {
    if (node === undefined) return false;
    if (ts.isVariableStatement(node)) return assigns(node.declarationList);
    if (ts.isVariableDeclarationList(node)) return node.declarations.some(assigns);
    if (ts.isVariableDeclaration(node)) return isAssigningVar(node.name) && isTarget(node.name);
    if (ts.isExpressionStatement(node) || ts.isParenthesizedExpression(node)) return assigns(node.expression);
    if (ts.isBlock(node)) return node.statements.some(assigns);
    if (ts.isForStatement(node)) return assigns(node.initializer);
    if (ts.isIfStatement(node)) return assigns(node.thenStatement) && assigns(node.elseStatement);
    if (!ts.isBinaryExpression(node)) return false;
    const { kind } = node.operatorToken;
    if (kind === ts.SyntaxKind.EqualsToken) return isTarget(node.left) || assigns(node.right);
    return assigns(node.left) || (kind === ts.SyntaxKind.CommaToken && assigns(node.right));
  };
  // A function declaration can be called before the statements that precede it.
  for (let node = use; node !== owner && node.parent && !ts.isFunctionDeclaration(node); node = node.parent)
    if (partsBefore(node).some(assigns)) return true;
  return false;
}

/** Returns the siblings of a node that have always run before it. */
function partsBefore(node: ts.Node): readonly (ts.Node | undefined)[] {
  const { parent } = node;
  const before = (parts: readonly (ts.Node | undefined)[]) =>
    parts.filter((part) => part && part.end <= node.pos);
  if ("statements" in parent) return before((parent as ts.Block).statements);
  if (ts.isVariableDeclarationList(parent)) return before(parent.declarations);
  if (ts.isForStatement(parent)) return before([parent.initializer, parent.condition]);
  if (ts.isIfStatement(parent) || ts.isWhileStatement(parent)) return before([parent.expression]);
  if (ts.isForInStatement(parent) || ts.isForOfStatement(parent))
    return node === parent.statement ? [parent.initializer] : [];
  return ts.isBinaryExpression(parent) ? before([parent.left]) : [];
}

/** Returns the variables and functions that these statements declare in their own scope. */
export function declaredIn(statements: readonly ts.Node[]): readonly ts.Node[] {
  return allDeclaredIn(statements).filter((one) => !isVar(one));
}

export function allDeclaredIn(statements: readonly ts.Node[]): readonly ts.Node[] {
  return statements.flatMap((statement): readonly ts.Node[] => {
    if (ts.isFunctionDeclaration(statement)) return statement.body ? [statement] : [];
    const list = ts.isVariableStatement(statement) ? statement.declarationList : statement;
    return ts.isVariableDeclarationList(list)
      ? list.declarations.flatMap(({ name }) => bindingsOf(name))
      : [];
  });
}
