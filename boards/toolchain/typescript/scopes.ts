/**
 * The pass that decides where each variable lives. A variable is a global if it is declared at the top level
 * of a file. Otherwise it is a local, and a closure that uses it gets a copy. If the variable can change
 * after that, it lives in a *cell* on the heap, and the closure gets the cell.
 *
 * A variable is identified by its declaration. `this` is identified by the function or class that it belongs
 * to.
 */
import ts from "typescript";
import type { Program } from "./program.ts";
import {
  bindingsOf,
  isAssignment,
  isFunctionNode,
  isIncrement,
  isReference,
  isStatic,
  walk,
} from "./syntax.ts";

export class Scopes {
  readonly #program: Program;
  readonly #analysed = new Set<ts.Node>();
  readonly #reassigned = new Set<ts.Node>();
  readonly #used = new Set<ts.Node>();
  readonly #capturedEarly = new Set<ts.Node>();
  readonly #captured = new Set<ts.Node>();
  readonly #captures = new Map<ts.Node, Set<ts.Node>>();
  readonly #usesThis = new Set<ts.Node>();
  readonly #usedEarly = new Set<ts.Node>();
  readonly #assignedIn = new Map<ts.Node, ReadonlySet<ts.Node>>();

  constructor(program: Program) {
    this.#program = program;
    for (const file of program.modules) this.#analyse(file);
    this.#findEarlyUses(program.modules.flatMap((file) => [...file.statements]));
  }

  /**
   * Analyses a function of the library when it is first needed. The app's files are analysed at the start.
   */
  prepare(node: ts.Node): void {
    if (this.#program.originOf(node) === "library" && !ts.isSourceFile(node)) this.#analyse(outermost(node));
  }

  isConstant(variable: ts.Node): boolean {
    // The library's functions are analysed late, so the assignments to its globals may not be known yet.
    if (this.#program.originOf(variable) === "library" && isGlobal(variable))
      return (ts.getCombinedNodeFlags(variable) & ts.NodeFlags.Const) !== 0;
    return !this.#reassigned.has(variable) && !ts.isPropertyDeclaration(variable);
  }
  /** Whether this declares one local variable, which no code mentions. */
  isUnused(variable: ts.VariableDeclaration | ts.ParameterDeclaration | ts.BindingElement): boolean {
    const isField = ts.isParameterPropertyDeclaration(variable, variable.parent);
    return !isField && ts.isIdentifier(variable.name) && !isGlobal(variable) && !this.#used.has(variable);
  }
  needsCell(variable: ts.Node): boolean {
    return (
      this.#capturedEarly.has(variable) || (this.#captured.has(variable) && this.#reassigned.has(variable))
    );
  }
  /** Whether a function that uses the variable may be called before the variable's declaration has run. */
  isUsedEarly(variable: ts.Node): boolean {
    return this.#usedEarly.has(variable);
  }
  capturesOf(node: ts.Node): readonly ts.Node[] {
    return [...(this.#captures.get(node) ?? [])];
  }
  usesThis(node: ts.Node): boolean {
    this.prepare(node);
    return this.#usesThis.has(node) || ts.isConstructorDeclaration(node) || ts.isClassDeclaration(node);
  }

  /** Returns the variables that are assigned somewhere inside a statement. */
  assignedIn(root: ts.Node): ReadonlySet<ts.Node> {
    const known = this.#assignedIn.get(root);
    if (known !== undefined) return known;
    const assigned = new Set<ts.Node>();
    walk(root, (node) => {
      const variable = isReference(node) && isAssigned(node) && this.#program.declarationOf(node);
      if (variable) assigned.add(variable);
    });
    this.#assignedIn.set(root, assigned);
    return assigned;
  }

  #analyse(root: ts.Node): void {
    if (this.#analysed.has(root)) return;
    this.#analysed.add(root);
    walk(root, (node) => {
      if (node.kind === ts.SyntaxKind.ThisKeyword || node.kind === ts.SyntaxKind.SuperKeyword) {
        const owner = thisOwnerOf(node);
        this.#usesThis.add(owner);
        this.#noteUse(node, owner, owner);
      } else if (isReference(node)) {
        const variable = this.#program.declarationOf(node);
        if (variable === undefined || !isVariable(variable)) return;
        this.#used.add(variable);
        if (isAssigned(node)) this.#reassigned.add(variable);
        if (!isGlobal(variable)) this.#noteUse(node, variable, ownerOf(variable));
      } else if (ts.isBlock(node) && this.#program.originOf(node) === "app")
        this.#findEarlyUses(node.statements);
      else if (ts.isCaseBlock(node))
        for (const variable of node.clauses.flatMap((clause) => declaredIn(clause.statements)))
          if (isUsedOutside(variable, node, this.#program)) this.#usedEarly.add(variable);
    });
  }

  #noteUse(use: ts.Node, variable: ts.Node, owner: ts.Node): void {
    let closure: ts.Node | undefined;
    for (let inner = unitNodeOf(use); inner !== owner && !ts.isSourceFile(inner); inner = unitNodeOf(inner)) {
      this.#captures.set(inner, (this.#captures.get(inner) ?? new Set<ts.Node>()).add(variable));
      closure = inner;
    }
    if (closure === undefined || variable === owner) return;
    this.#captured.add(variable);
    // A function declaration is created at the start of its block.
    const createdAt = ts.isFunctionDeclaration(closure) ? closure.parent.pos : closure.pos;
    const isSetAt = ts.isFunctionDeclaration(variable)
      ? variable.parent.pos + 1
      : rootDeclarationOf(variable).end;
    if (createdAt < isSetAt || this.#usedEarly.has(variable)) this.#capturedEarly.add(variable);
  }

  /**
   * Follows each statement into the functions that it mentions, and notes variables that are declared later.
   */
  #findEarlyUses(statements: readonly ts.Node[]): void {
    const waiting = new Set(declaredIn(statements).filter((one) => !ts.isFunctionDeclaration(one)));
    for (const { members } of statements.filter(ts.isClassDeclaration))
      for (const member of members.filter(ts.isPropertyDeclaration).filter(isStatic)) waiting.add(member);
    const local = new Set<ts.Node>(statements);
    const followed = new Set<ts.Node>();
    const follow = (root: ts.Node): void => {
      if (followed.has(root) || waiting.size === 0) return;
      followed.add(root);
      walk(root, (node) => {
        const isMember = ts.isPropertyAccessExpression(node.parent) && node.parent.name === node;
        const target = (isReference(node) || isMember) && this.#program.declarationOf(node);
        if (!target) return;
        if (waiting.has(target)) this.#usedEarly.add(target);
        else if (ts.isVariableDeclaration(target) && isPlainFunction(target)) follow(target);
        else if (local.has(target)) follow(target);
      });
    };
    for (const statement of statements) {
      if (ts.isVariableStatement(statement)) {
        for (const declaration of statement.declarationList.declarations) {
          if (!isPlainFunction(declaration)) follow(declaration);
          for (const variable of bindingsOf(declaration.name)) waiting.delete(variable);
        }
      } else if (ts.isClassDeclaration(statement)) {
        for (const member of statement.members.filter(isStatic).filter((one) => !isFunctionNode(one))) {
          follow(member);
          waiting.delete(member);
        }
      } else if (!ts.isFunctionDeclaration(statement)) follow(statement);
    }
  }
}

/** Returns the variables and functions that these statements declare in their own scope. */
export function declaredIn(statements: readonly ts.Node[]): readonly ts.Node[] {
  return statements.flatMap((statement): readonly ts.Node[] => {
    if (ts.isFunctionDeclaration(statement)) return statement.body ? [statement] : [];
    const list = ts.isVariableStatement(statement) ? statement.declarationList : statement;
    return ts.isVariableDeclarationList(list)
      ? list.declarations.flatMap(({ name }) => bindingsOf(name))
      : [];
  });
}

export function isVariable(node: ts.Node): boolean {
  if (ts.isFunctionDeclaration(node)) return !ts.isSourceFile(node.parent) && node.body !== undefined;
  return ts.isVariableDeclaration(node) || ts.isParameter(node) || ts.isBindingElement(node);
}

/** Static fields and `export default` are globals too. */
export function isGlobal(variable: ts.Node): boolean {
  if (ts.isPropertyDeclaration(variable) || ts.isExportAssignment(variable)) return true;
  const root = rootDeclarationOf(variable);
  if (!ts.isVariableDeclaration(root) || !ts.isVariableStatement(root.parent.parent)) return false;
  return ts.isSourceFile(root.parent.parent.parent) || ts.isModuleBlock(root.parent.parent.parent);
}

/** Returns the node whose function holds a local variable, or `this`. */
export function ownerOf(variable: ts.Node): ts.Node {
  return isVariable(variable) ? unitNodeOf(variable) : variable;
}

/** Returns the function that contains a node. A field's initializer belongs to its class. */
export function unitNodeOf(node: ts.Node): ts.Node {
  const { parent } = node;
  if (ts.isSourceFile(parent) || isFunctionNode(parent)) return parent;
  return ts.isPropertyDeclaration(parent) && !isStatic(parent) ? parent.parent : unitNodeOf(parent);
}

export function thisOwnerOf(node: ts.Node): ts.Node {
  const owner = unitNodeOf(node);
  return ts.isArrowFunction(owner) ? thisOwnerOf(owner) : owner;
}

function rootDeclarationOf(variable: ts.Node): ts.Node {
  return ts.isBindingElement(variable) ? rootDeclarationOf(variable.parent.parent) : variable;
}

function outermost(node: ts.Node): ts.Node {
  const isMember = ts.isClassDeclaration(node.parent) && isFunctionNode(node);
  return isMember || ts.isSourceFile(node.parent) ? node : outermost(node.parent);
}

/** Declaring `const f = () => …` runs none of the function's code. */
function isPlainFunction({ initializer }: ts.VariableDeclaration): boolean {
  return initializer !== undefined && isFunctionNode(initializer);
}

/** Whether a variable of one clause of a `switch` is used in another, which may skip its declaration. */
function isUsedOutside(variable: ts.Node, block: ts.CaseBlock, program: Program): boolean {
  let isUsed = false;
  for (const clause of block.clauses.filter(({ pos }) => pos >= variable.end))
    walk(clause, (node) => {
      isUsed ||= isReference(node) && program.declarationOf(node) === variable;
    });
  return isUsed && !ts.isFunctionDeclaration(variable);
}

/** Whether an expression is the target of an assignment, also inside a destructuring pattern. */
function isAssigned(node: ts.Node): boolean {
  const { parent } = node;
  if (isAssignment(parent)) return parent.left === node;
  if (isIncrement(parent)) return true;
  if (ts.isForOfStatement(parent) || ts.isForInStatement(parent)) return parent.initializer === node;
  if (ts.isPropertyAssignment(parent)) return parent.initializer === node && isAssigned(parent.parent);
  if (ts.isShorthandPropertyAssignment(parent)) return parent.name === node && isAssigned(parent.parent);
  if (ts.isSpreadAssignment(parent)) return isAssigned(parent.parent);
  const isTransparent =
    ts.isParenthesizedExpression(parent) ||
    ts.isNonNullExpression(parent) ||
    ts.isAssertionExpression(parent) ||
    ts.isArrayLiteralExpression(parent) ||
    ts.isSpreadElement(parent);
  return isTransparent && isAssigned(parent);
}
