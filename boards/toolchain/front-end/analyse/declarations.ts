/**
 * Finds the declaration that a name refers to. In JavaScript files, TypeScript guesses at what assignments
 * and `require` mean, so their names are looked up by the language's own rules here.
 *
 * A variable that no statement declares is identified by an identifier: `arguments`, `module`, `exports`, the
 * name of a function expression, and a name that code outside strict mode just assigns to.
 */
import ts from "typescript";
import { declaredIn, isVar, varsIn } from "./hoisting.ts";
import { importsOf, isCommonJs, isImport, isJavaScript, isSloppy, moduleNameOf } from "./module-syntax.ts";
import type { Resolved } from "./resolution.ts";
import {
  bindingsOf,
  implicitVariable,
  isAssigned,
  isChangeable,
  isFunctionNode,
  nameOf,
  parametersOf,
  walk,
} from "./syntax.ts";

type Scope = ReadonlyMap<string, ts.Declaration>;

export class Declarations {
  readonly #checker: ts.TypeChecker;
  readonly #files: Resolved["files"];
  readonly #byName = new Map<ts.Node, ts.Declaration | undefined>();
  readonly #scopes = new Map<ts.Node, Scope>();
  readonly #undeclared = new Map<string, ts.Identifier>();
  readonly #searched = new Set<ts.SourceFile>();

  constructor(checker: ts.TypeChecker, files: Resolved["files"]) {
    this.#checker = checker;
    this.#files = files;
  }

  /** Takes over what an earlier build found out about the files that no edit has reached. */
  adopt(earlier: Declarations, reached: ReadonlySet<ts.SourceFile>): void {
    for (const [name, declaration] of earlier.#byName)
      if (!reached.has(name.getSourceFile())) this.#byName.set(name, declaration);
    for (const [text, name] of earlier.#undeclared) this.#undeclared.set(text, name);
  }

  ofName(name: ts.Node): ts.Declaration | undefined {
    if (!this.#byName.has(name)) this.#byName.set(name, undefined).set(name, this.#find(name));
    return this.#byName.get(name);
  }

  /** Follows imports. One from CommonJS is a variable, and so is `export default` of what can change. */
  ofSymbol(given: ts.Symbol | undefined): ts.Declaration | undefined {
    let symbol = given;
    for (
      const seen = new Set<ts.Symbol>();
      symbol && symbol.flags & ts.SymbolFlags.Alias && !seen.has(symbol);
    ) {
      seen.add(symbol);
      const alias = symbol.declarations?.find((one) => isImport(one) || ts.isExportAssignment(one));
      if (alias === undefined) break;
      if (ts.isExportAssignment(alias)) {
        const target = ts.isIdentifier(alias.expression) ? this.ofName(alias.expression) : alias;
        return target && isChangeable(target) ? alias : target;
      }
      const statement = ts.findAncestor(alias, (node) => moduleNameOf(node) !== undefined);
      const file = statement && this.#files.get(moduleNameOf(statement) as ts.Node);
      if (file && isCommonJs(file)) return alias;
      symbol = this.#checker.getImmediateAliasedSymbol(symbol);
    }
    // Of a function's overloads, the last has the body.
    const found = symbol?.declarations?.find(isFunctionNode) ?? symbol?.valueDeclaration;
    if (found && isCommonJs(found.getSourceFile())) return undefined;
    return found && ts.isFunctionExpression(found) ? found.name : found;
  }

  #find(name: ts.Node): ts.Declaration | undefined {
    const checker = this.#checker;
    const { parent } = name;
    const isMember = ts.isPropertyAccessExpression(parent) && parent.name === name;
    if (ts.isIdentifier(name) && !isMember && (isJavaScript(name) || name.text === "arguments")) {
      const found = this.#inScopes(name);
      if (found === undefined) return this.#global(name) ?? this.#assigned(name);
      return isImport(found)
        ? this.ofSymbol(checker.getSymbolAtLocation(ts.getNameOfDeclaration(found) as ts.Node))
        : found;
    }
    const isShorthand = ts.isShorthandPropertyAssignment(parent) && parent.name === name;
    return this.ofSymbol(
      isShorthand ? checker.getShorthandAssignmentValueSymbol(parent) : checker.getSymbolAtLocation(name),
    );
  }

  #inScopes(name: ts.Identifier): ts.Declaration | undefined {
    // The name of a function declaration belongs to the scope around the function.
    const start = ts.isFunctionDeclaration(name.parent) ? name.parent.parent : name.parent;
    for (let node = start; node !== undefined; node = node.parent) {
      const scope = this.#scopes.get(node) ?? scopeOf(node);
      this.#scopes.set(node, scope);
      if (scope.has(name.text)) return scope.get(name.text);
    }
    return undefined;
  }

  #global({ text }: ts.Identifier): ts.Declaration | undefined {
    const symbol = this.#checker.resolveName(text, undefined, ts.SymbolFlags.Value, false);
    return symbol?.declarations?.find((one) => !isJavaScript(one));
  }

  #assigned(name: ts.Identifier): ts.Declaration | undefined {
    const file = name.getSourceFile();
    if (!this.#searched.has(file))
      walk(file, (node) => {
        if (!ts.isIdentifier(node) || !isAssigned(node) || this.#undeclared.has(node.text)) return;
        if (!this.#inScopes(node) && isSloppy(node)) this.#undeclared.set(node.text, node);
      });
    this.#searched.add(file);
    return this.#undeclared.get(name.text);
  }
}

function scopeOf(node: ts.Node): Scope {
  const scope = new Map(namesDeclaredBy(node).map((one) => [nameOf(one) ?? "", one as ts.Declaration]));
  // A `var` with the name of a parameter is that parameter.
  if (ts.isBlock(node))
    for (const one of parametersOf(node.parent).flatMap(({ name }) => bindingsOf(name)))
      scope.delete(nameOf(one) ?? "");
  // In the same way, `var arguments` declares no second variable.
  const hasArguments = ts.isBlock(node) && isFunctionNode(node.parent) && !ts.isArrowFunction(node.parent);
  const redeclared = scope.get("arguments");
  if (hasArguments && redeclared && isVar(redeclared)) scope.delete("arguments");
  return scope;
}

/** Of several declarations of a name, the last in the result counts. */
function namesDeclaredBy(node: ts.Node): readonly ts.Node[] {
  if (isFunctionNode(node))
    return [
      ...(ts.isFunctionExpression(node) && node.name ? [node.name] : []),
      ...(ts.isArrowFunction(node) ? [] : [implicitVariable(node.body as ts.Node, "arguments")]),
      ...node.parameters.flatMap(({ name }) => bindingsOf(name)),
    ];
  if (ts.isClassExpression(node)) return node.name ? [node] : [];
  if (ts.isCatchClause(node))
    return node.variableDeclaration ? bindingsOf(node.variableDeclaration.name) : [];
  if (ts.isForStatement(node) || ts.isForInStatement(node) || ts.isForOfStatement(node))
    return node.initializer ? declaredIn([node.initializer]) : [];
  if (!ts.isCaseBlock(node) && !ts.isBlock(node) && !ts.isSourceFile(node)) return [];
  const statements = ts.isCaseBlock(node)
    ? node.clauses.flatMap((clause) => [...clause.statements])
    : node.statements;
  return [
    ...(ts.isSourceFile(node) || isFunctionNode(node.parent) ? varsIn(node).toReversed() : []),
    ...(ts.isSourceFile(node) && isCommonJs(node)
      ? [implicitVariable(node, "module"), implicitVariable(node, "exports")]
      : []),
    ...declaredIn(statements),
    ...statements.filter(ts.isClassDeclaration),
    ...statements.filter(ts.isImportDeclaration).flatMap(importsOf),
  ];
}
