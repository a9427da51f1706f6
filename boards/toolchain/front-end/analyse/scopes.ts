/**
 * The pass that decides where each variable lives. A variable is a global if it is declared at the top level
 * of a file. Otherwise it is a local, and a closure that uses it gets a copy. If the variable can change
 * after that, it lives in a *cell* on the heap, and the closure gets the cell.
 *
 * A variable is identified by its declaration, or by an identifier if it has none (declarations.ts).
 */
import ts from "typescript";
import {
  allDeclaredIn,
  declaredIn,
  followsAssignment,
  hoistedVarOf,
  isAssigningVar,
  isVar,
} from "./hoisting.ts";
import { isCommonJs, isImport, isJavaScript, isTopLevel, withoutNamespaces } from "./module-syntax.ts";
import type { Program } from "./program.ts";
import {
  bindingsOf,
  implicitVariable,
  isAssigned,
  isAssignment,
  isChangeable,
  isFunctionNode,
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
  readonly #undefinedAtFirst = new Set<ts.Node>();
  readonly #assignedIn = new Map<ts.Node, ReadonlySet<ts.Node>>();

  constructor(program: Program) {
    this.#program = program;
    const statementsOf = (file: ts.SourceFile) => file.statements.flatMap(withoutNamespaces);
    this.#findEarlyUses(program.modules.filter((file) => !isCommonJs(file)).flatMap(statementsOf));
    for (const file of program.modules.filter(isCommonJs)) this.#findEarlyUses(file.statements);
    for (const file of program.modules) this.#analyse(file);
  }

  /**
   * Analyses a function of the library when it is first needed. The app's files are analysed at the start.
   */
  prepare(node: ts.Node): void {
    if (this.#program.originOf(node) === "library" && !ts.isSourceFile(node)) this.#analyse(outermost(node));
  }

  /** Whether the kept variables live where they did, and the kept functions are called alike. */
  agreesWith(earlier: Scopes, isKept: (node: ts.Node) => boolean): boolean {
    const isCompared = (node: ts.Node): boolean => isKept(node) && this.#program.originOf(node) === "app";
    const before = earlier.#decisions();
    return this.#decisions().every((nodes, at) => {
      const others = before[at] as ReadonlySet<ts.Node>;
      return [...nodes, ...others].every((node) => nodes.has(node) === others.has(node) || !isCompared(node));
    });
  }

  #decisions(): readonly ReadonlySet<ts.Node>[] {
    return [
      this.#reassigned,
      this.#usedEarly,
      this.#undefinedAtFirst,
      this.#usesThis,
      new Set(this.#captures.keys()),
      new Set([...this.#captured].filter((variable) => this.needsCell(variable))),
      new Set([...this.#used].filter(ts.isIdentifier)),
    ];
  }

  isConstant(variable: ts.Node): boolean {
    // The library's functions are analysed late, so the assignments to its globals may not be known yet.
    if (this.#program.originOf(variable) === "library" && isGlobal(variable))
      return (ts.getCombinedNodeFlags(variable) & ts.NodeFlags.Const) !== 0;
    // Other code can assign to a variable of a namespace as to a property.
    if (isChangeable(variable) && isGlobal(variable) && ts.findAncestor(variable, ts.isModuleBlock))
      return false;
    return (
      !this.#reassigned.has(variable) &&
      !ts.isPropertyDeclaration(variable) &&
      !this.isUndefinedAtFirst(variable)
    );
  }

  /**
   * Returns the declaration that identifies a variable, which `var` and `function` can declare repeatedly.
   */
  mainDeclarationOf(node: ts.Node): ts.Node {
    const name = (isVar(node) || ts.isFunctionDeclaration(node)) && (node as ts.NamedDeclaration).name;
    return (name && this.#program.declarationOf(name)) || node;
  }

  /** Whether the variable may be read before it is set, and is then undefined. */
  isUndefinedAtFirst(variable: ts.Node): boolean {
    if (ts.isPropertyDeclaration(variable)) return this.#usedEarly.has(variable);
    return (
      isVar(variable) &&
      (isGlobal(variable) ? !this.#isSetInTime(variable) : this.#undefinedAtFirst.has(variable))
    );
  }

  isMentioned(variable: ts.Node): boolean {
    return this.#used.has(variable);
  }

  /** Returns the variable `arguments` of a function that uses it. */
  argumentsOf(node: ts.Node): ts.Node | undefined {
    const variable = isFunctionNode(node) && implicitVariable(node.body as ts.Node, "arguments");
    return variable && this.#used.has(variable) ? variable : undefined;
  }
  /** Whether this declares one local variable, which no code mentions. */
  isUnused(variable: ts.VariableDeclaration | ts.ParameterDeclaration | ts.BindingElement): boolean {
    const isField = ts.isParameterPropertyDeclaration(variable, variable.parent);
    return !isField && ts.isIdentifier(variable.name) && !isGlobal(variable) && !this.#used.has(variable);
  }
  needsCell(variable: ts.Node): boolean {
    return this.#capturedEarly.has(variable) || (this.#captured.has(variable) && !this.isConstant(variable));
  }
  /** Whether a function that uses the variable may be called before the variable's declaration has run. */
  isUsedEarly(variable: ts.Node): boolean {
    if (isUndeclared(variable)) return true;
    return this.#usedEarly.has(variable) && !isVar(variable) && !ts.isPropertyDeclaration(variable);
  }
  capturesOf(node: ts.Node): readonly ts.Node[] {
    return [...(this.#captures.get(node) ?? [])];
  }
  usesThis(node: ts.Node): boolean {
    this.prepare(node);
    return this.#usesThis.has(node) || ts.isConstructorDeclaration(node) || ts.isClassLike(node);
  }

  /** Returns the variables that are assigned somewhere inside a statement. */
  assignedIn(root: ts.Node): ReadonlySet<ts.Node> {
    const known = this.#assignedIn.get(root);
    if (known !== undefined) return known;
    const assigned = new Set<ts.Node>();
    walk(root, (node) => {
      const variable =
        ((isReference(node) && isAssigned(node)) || isAssigningVar(node)) &&
        this.#program.declarationOf(node);
      if (variable) assigned.add(variable);
      const hoisted = hoistedVarOf(node);
      if (hoisted !== undefined) assigned.add(this.mainDeclarationOf(hoisted));
    });
    this.#assignedIn.set(root, assigned);
    return assigned;
  }

  #analyse(root: ts.Node): void {
    if (this.#analysed.has(root)) return;
    this.#analysed.add(root);
    walk(root, (node) => {
      const hoisted = hoistedVarOf(node);
      if (hoisted !== undefined) this.#reassigned.add(this.mainDeclarationOf(hoisted));
      if (node.kind === ts.SyntaxKind.ThisKeyword || node.kind === ts.SyntaxKind.SuperKeyword) {
        const owner = thisVariableOf(node);
        if (isGlobal(owner)) return;
        this.#usesThis.add(owner.parent);
        this.#noteUse(node, owner, owner.parent);
      } else if (
        isAssigningVar(node) ||
        (ts.isIdentifier(node) && ts.isFunctionDeclaration(node.parent) && isJavaScript(node))
      ) {
        const variable = this.mainDeclarationOf(node.parent);
        if (variable !== node.parent || (isVar(variable) && isInLoop(node))) this.#reassigned.add(variable);
      } else if (isReference(node)) {
        const variable = this.#program.declarationOf(node);
        if (variable !== undefined && isAssigned(node)) this.#reassigned.add(variable);
        if (variable === undefined || !isVariable(variable)) return;
        this.#used.add(variable);
        if (isVar(variable) && !isGlobal(variable)) this.#noteUseOfVar(node, variable);
        if (!isGlobal(variable)) this.#noteUse(node, variable, ownerOf(variable));
      } else if (ts.isBlock(node) && this.#program.originOf(node) === "app")
        this.#findEarlyUses(node.statements);
      else if (ts.isCaseBlock(node))
        for (const variable of node.clauses.flatMap((clause) => declaredIn(clause.statements)))
          if (isUsedOutside(variable, node, this.#program)) this.#usedEarly.add(variable);
    });
  }

  /** Whether a `var` gets its value directly in its function or file, before anything can use it. */
  #isSetInTime(variable: ts.Node): boolean {
    const { initializer, parent } = rootDeclarationOf(variable) as ts.VariableDeclaration;
    const statement = parent.parent;
    const isDirect =
      ts.isVariableStatement(statement) &&
      (isTopLevel(statement) || (ts.isBlock(statement.parent) && isFunctionNode(statement.parent.parent)));
    return initializer !== undefined && isDirect && !this.#usedEarly.has(variable);
  }

  #noteUseOfVar(use: ts.Identifier, variable: ts.Node): void {
    const { parent } = use;
    if (
      isAssignment(parent) &&
      parent.left === use &&
      parent.operatorToken.kind === ts.SyntaxKind.EqualsToken
    )
      return;
    const isTarget = (name: ts.Node): boolean =>
      ts.isIdentifier(name) && name.text === use.text && this.#program.declarationOf(name) === variable;
    if (!this.#isSetInTime(variable) && !followsAssignment(use, ownerOf(variable), isTarget))
      this.#undefinedAtFirst.add(variable);
  }

  #noteUse(use: ts.Node, variable: ts.Node, owner: ts.Node): void {
    let closure: ts.Node | undefined;
    for (let inner = unitNodeOf(use); inner !== owner && !ts.isSourceFile(inner); inner = unitNodeOf(inner)) {
      this.#captures.set(inner, (this.#captures.get(inner) ?? new Set<ts.Node>()).add(variable));
      closure = inner;
    }
    if (closure === undefined) return;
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
    const waiting = new Set(allDeclaredIn(statements).filter((one) => !ts.isFunctionDeclaration(one)));
    for (const declaration of statements.filter(ts.isClassDeclaration)) {
      const statics = declaration.members.filter(ts.isPropertyDeclaration).filter(isStatic);
      for (const one of [declaration, ...statics]) waiting.add(one);
    }
    const local = new Set<ts.Node>(statements);
    const followed = new Set<ts.Node>();
    const follow = (root: ts.Node): void => {
      if (followed.has(root) || waiting.size === 0) return;
      followed.add(root);
      walk(root, (node) => {
        const isMember =
          ts.isPropertyAccessExpression(node.parent) &&
          node.parent.name === node &&
          this.#mayBeStatic(node.parent.expression);
        const target = (isReference(node) || isMember) && this.#program.declarationOf(node);
        if (!target) return;
        if (waiting.has(target)) this.#usedEarly.add(target);
        // A later call of the same function finds the class declared, and can run its methods.
        if (waiting.has(target) && !ts.isClassDeclaration(target)) return;
        if (ts.isVariableDeclaration(target) && isPlainFunction(target)) follow(target);
        else if (local.has(target)) follow(target);
      });
    };
    for (const statement of statements) {
      if (ts.isVariableStatement(statement)) {
        for (const declaration of statement.declarationList.declarations) {
          if (!isPlainFunction(declaration) || this.mainDeclarationOf(declaration) !== declaration)
            follow(declaration);
          for (const variable of bindingsOf(declaration.name)) waiting.delete(variable);
        }
      } else if (ts.isClassDeclaration(statement)) {
        const base = statement.heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)
          ?.types[0];
        const baseClass =
          base && ts.isIdentifier(base.expression) && this.#program.declarationOf(base.expression);
        if (baseClass && ts.isClassDeclaration(baseClass) && waiting.has(baseClass))
          this.#usedEarly.add(baseClass);
        waiting.delete(statement);
        for (const member of statement.members.filter(isStatic).filter((one) => !isFunctionNode(one))) {
          follow(member);
          waiting.delete(member);
        }
      } else if (!ts.isFunctionDeclaration(statement)) follow(statement);
    }
  }

  /**
   * Inferring the type of any other object in JavaScript would take TypeScript long, and find no variable.
   */
  #mayBeStatic(object: ts.Expression): boolean {
    if (!isJavaScript(object)) return true;
    const owner = ts.isIdentifier(object) ? this.#program.declarationOf(object) : undefined;
    return owner !== undefined && (ts.isClassLike(owner) || ts.isSourceFile(owner));
  }
}

/** Whether this variable exists only because code outside strict mode assigns to it. */
export function isUndeclared(variable: ts.Node): boolean {
  return ts.isIdentifier(variable) && isAssigned(variable);
}

export function isVariable(node: ts.Node): boolean {
  if (ts.isFunctionDeclaration(node)) return !isTopLevel(node) && node.body !== undefined;
  if (ts.isIdentifier(node) || isImport(node)) return true;
  return ts.isVariableDeclaration(node) || ts.isParameter(node) || ts.isBindingElement(node);
}

/** Static fields and `export default` are globals too. So is the mark that a class has been declared. */
export function isGlobal(variable: ts.Node): boolean {
  if (ts.isPropertyDeclaration(variable) || ts.isExportAssignment(variable)) return true;
  if (isImport(variable) || ts.isClassDeclaration(variable)) return true;
  if (ts.isFunctionDeclaration(variable)) return isTopLevel(variable);
  if (ts.isIdentifier(variable)) return ts.isSourceFile(variable.parent) || isAssigned(variable);
  if (isVar(variable)) return ts.isSourceFile(unitNodeOf(variable));
  const root = rootDeclarationOf(variable);
  if (!ts.isVariableDeclaration(root) || !ts.isVariableStatement(root.parent.parent)) return false;
  return ts.isSourceFile(root.parent.parent.parent) || ts.isModuleBlock(root.parent.parent.parent);
}

/** Returns the node whose function holds a local variable, or `this`. */
export function ownerOf(variable: ts.Node): ts.Node {
  if (!ts.isIdentifier(variable)) return unitNodeOf(variable);
  return variable.text === "this" ? variable.parent : unitNodeOf(variable.parent);
}

/** Whether a node lies in a loop of its own function. */
export function isInLoop(node: ts.Node): boolean {
  const owner = unitNodeOf(node);
  return (
    ts.findAncestor(node.parent, (above) => above === owner || ts.isIterationStatement(above, false)) !==
    owner
  );
}

/** Returns the function that contains a node. A field's initializer belongs to its class. */
export function unitNodeOf(node: ts.Node): ts.Node {
  const { parent } = node;
  if (ts.isSourceFile(parent) || isFunctionNode(parent)) return parent;
  return ts.isPropertyDeclaration(parent) && !isStatic(parent) ? parent.parent : unitNodeOf(parent);
}

/** Returns the variable that `this` stands for at a node. */
export function thisVariableOf(node: ts.Node): ts.Node {
  return implicitVariable(thisOwnerOf(node), "this");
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

/** Whether a node lies at the top level of a file, or of the function `within`, and not in a loop. */
export function runsOnce(node: ts.Node, within?: ts.Node): boolean {
  const owner = unitNodeOf(node);
  return !isInLoop(node) && (ts.isSourceFile(owner) || owner === within);
}
