/**
 * TypeScript keeps the narrowing of a property, an element or a shared variable across calls and `await`,
 * although the code that runs meanwhile can store something else there. This finds where that can happen.
 */
import ts from "typescript";
import { isGlobal, isVariable, unitNodeOf } from "../analyse/scopes.ts";
import { isAssigned, isFunctionNode, isReference, unwrapped, walk } from "../analyse/syntax.ts";
import { flattened } from "./code.ts";
import type { Unit } from "./unit.ts";
import type { World } from "./world.ts";

/** Stands for an element, or for a property whose key is computed. */
const ANY_KEY = "[]";

/** A read of something that other code can change. */
interface Read {
  readonly text: string;
  readonly declared: ts.Type | undefined;
  /** An assignment to any of these names can change what is read. */
  readonly names: readonly string[];
}

/** Visits the code of a function without the functions inside it, which have units of their own. */
export function walkOwnCode({ node }: Unit, visit: (node: ts.Node) => void): void {
  walk(node, (inner) => {
    if (isFunctionNode(inner)) return false;
    visit(inner);
    return true;
  });
}

/** Whether a type has values of a kind or a class that the other lacks, apart from null and undefined. */
export function isWider(checker: ts.TypeChecker, type: ts.Type, other: ts.Type): boolean {
  const plain = (one: ts.Type): ts.Type => checker.getBaseTypeOfLiteralType(checker.getNonNullableType(one));
  return type !== other && !checker.isTypeAssignableTo(plain(type), plain(other));
}

export class StaleNarrowings {
  /** The functions with a narrowing that other code could make stale. */
  readonly narrowing: Set<Unit> = new Set();
  readonly #world: World;
  readonly #units: ReadonlyMap<string, Unit>;

  constructor(world: World, units: readonly Unit[]) {
    this.#world = world;
    this.#units = new Map(units.map((unit) => [unit.name, unit]));
  }

  /** Whether TypeScript has narrowed what this node reads, and it can have changed since. */
  isStale(unit: Unit, node: ts.Node): boolean {
    const { checker } = this.#world.program;
    const read = this.#readAt(node);
    if (read?.declared === undefined || !isWider(checker, read.declared, checker.getTypeAtLocation(node)))
      return false;
    const first = firstMention(unitNodeOf(node), read.text);
    if (first === undefined) return false;
    this.narrowing.add(unit);
    return this.#changesIn(unit, read).some((change) => canRunBetween(first, change, node));
  }

  #readAt(node: ts.Node): Read | undefined {
    const { checker, declarationOf } = this.#world.program;
    if (ts.isBindingElement(node) && ts.isVariableDeclaration(node.parent.parent)) {
      const { initializer } = node.parent.parent;
      const isNamed = ts.isObjectBindingPattern(node.parent);
      const key = isNamed
        ? (node.propertyName ?? node.name).getText()
        : `${node.parent.elements.indexOf(node)}`;
      const text = `${initializer?.getText()}${isNamed ? `.${key}` : `[${key}]`}`;
      return initializer && this.#memberRead(text, initializer, key);
    }
    if (ts.isPropertyAccessExpression(node))
      return this.#memberRead(node.getText(), node.expression, node.name.text);
    if (ts.isElementAccessExpression(node)) {
      const key = checker.getTypeAtLocation(node.argumentExpression);
      return this.#memberRead(node.getText(), node.expression, key.isLiteral() ? `${key.value}` : ANY_KEY);
    }
    if (!isReference(node) || !this.#isShared(node)) return undefined;
    const declared = checker.getTypeAtLocation(declarationOf(node) as ts.Node);
    return { text: node.text, declared, names: [node.text] };
  }

  #memberRead(text: string, object: ts.Expression, key: string): Read {
    const { checker } = this.#world.program;
    const owner = checker.getApparentType(checker.getNonNullableType(checker.getTypeAtLocation(object)));
    // TypeScript finds a private field only in the list.
    const property = owner.getProperties().find(({ name }) => name === key);
    const declared = property
      ? checker.getTypeOfSymbol(property)
      : (owner.getNumberIndexType() ?? owner.getStringIndexType());
    const name = property && !/^\d+$/.test(key) ? key : ANY_KEY;
    return { text, declared, names: [name, ...(this.#readAt(unwrapped(object))?.names ?? [])] };
  }

  #isShared(name: ts.Identifier): boolean {
    const { program, scopes } = this.#world;
    const variable = program.declarationOf(name);
    if (variable === undefined || !isVariable(variable) || scopes.isConstant(variable)) return false;
    return isGlobal(variable) || scopes.needsCell(variable);
  }

  /** Returns the assignments, calls and suspensions of a function that can change what is read. */
  #changesIn(unit: Unit, { text, names }: Read): readonly ts.Node[] {
    const changes: ts.Node[] = [];
    const isChangedBy = (units: Iterable<Unit>): boolean => {
      const reached = new Set(units);
      for (const one of reached) for (const callee of one.output.callees) reached.add(callee);
      return [...reached].some((one) => this.#writesOf(one).some((node) => this.#mayName(node, names)));
    };
    for (const statement of flattened(unit.output.statements)) {
      const callee = statement.kind === "line" ? this.#units.get(statement.callee ?? "") : undefined;
      const running = statement.kind === "suspend" ? this.#units.values() : callee && [callee];
      if (running && isChangedBy(running)) changes.push(statement.node);
    }
    // TypeScript sees an assignment that is written like the read, but not one through another name.
    const aliased = this.#writesOf(unit).filter(
      (node) => !ts.isIdentifier(node) && node.getText() !== text && this.#mayName(node, names),
    );
    return [...changes, ...aliased.map((node) => (isAssigned(node) ? node.parent : node))];
  }

  /** Returns what a function of the app assigns to, and its calls of built-ins that change an object. */
  #writesOf(unit: Unit): readonly ts.Node[] {
    return this.#world.memo(unit.node, "writes", () => {
      const writes: ts.Node[] = [];
      if (this.#world.program.originOf(unit.node) !== "app") return writes;
      walkOwnCode(unit, (node) => {
        const isPlace =
          ts.isPropertyAccessExpression(node) ||
          ts.isElementAccessExpression(node) ||
          (isReference(node) && this.#isShared(node));
        if (isPlace ? isAssigned(node) : changedBy(node) !== undefined) writes.push(node);
      });
      return writes;
    });
  }

  #mayName(write: ts.Node, names: readonly string[]): boolean {
    if (ts.isIdentifier(write)) return names.includes(write.text);
    if (names.includes(ANY_KEY)) return true;
    if (ts.isPropertyAccessExpression(write)) return names.includes(write.name.text);
    if (!ts.isElementAccessExpression(write)) return write.getText().startsWith("Object.");
    const key = this.#world.program.checker.getTypeAtLocation(write.argumentExpression);
    return key.isStringLiteral() ? names.includes(key.value) : !(key.flags & ts.TypeFlags.NumberLike);
  }
}

/** Returns the object that a call changes, if the call looks like that of a built-in which does so. */
export function changedBy(node: ts.Node): ts.Expression | undefined {
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return undefined;
  const { expression: receiver, name } = node.expression;
  if (/^Object\.(assign|definePropert)/.test(node.expression.getText())) return node.arguments[0];
  return /^(push|pop|shift|unshift|splice|fill|sort|reverse|copyWithin|set|add)$/.test(name.text)
    ? receiver
    : undefined;
}

/** A narrowing begins at a test or an assignment, and none comes before the first mention. */
function firstMention(root: ts.Node, text: string): ts.Node | undefined {
  const plain = (one: string): string => one.replace(/\[["'](\w+)["']\]/g, ".$1").replace(/[?!\s]/g, "");
  let first: ts.Node | undefined;
  walk(root, (node) => {
    const isName =
      ts.isIdentifier(node) || ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node);
    if (isName && plain(node.getText()) === plain(text)) first ??= node;
    return first === undefined && !isFunctionNode(node);
  });
  return first;
}

function canRunBetween(first: ts.Node, change: ts.Node, read: ts.Node): boolean {
  const holds = (outer: ts.Node, inner: ts.Node): boolean => outer.pos <= inner.pos && inner.end <= outer.end;
  if (change.end <= first.end) return false;
  const isRepeated = (above: ts.Node): boolean =>
    ts.isIterationStatement(above, false) && holds(above, change) && !holds(above, first);
  if (ts.findAncestor(read, isRepeated)) return true;
  if (change.end > read.pos) return false;
  // The change does not count if it lies in another branch than the read.
  const branch = ts.findAncestor(change, ({ parent }) => holds(parent, read)) as ts.Node;
  const { parent } = branch;
  if (ts.isIfStatement(parent)) return branch === parent.expression;
  if (!ts.isCaseClause(branch) && !ts.isDefaultClause(branch)) return true;
  let last = branch.statements.at(-1);
  while (last !== undefined && ts.isBlock(last)) last = last.statements.at(-1);
  return last === undefined || !(ts.isBreakStatement(last) || ts.isReturnStatement(last));
}
