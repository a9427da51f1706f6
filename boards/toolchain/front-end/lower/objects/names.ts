/**
 * What a name stands for. Some expressions are resolved when the app is built: a class, an enum, a module,
 * `Math`. Their members are resolved here too.
 */
import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { isVariable } from "../../analyse/scopes.ts";
import { functionNameOf, keyOf, SYMBOL_KEYS, unwrapped } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import type { Named } from "../../infer/named.ts";
import { INTEGER_RANGES } from "../operations/conversions.ts";
import { isMathFunction } from "../operations/math.ts";
import { findMembers, LIBRARY_SUFFIX } from "./classes.ts";

/** What a global name means depends only on the whole program. */
type Scope = Pick<Body, "world">;

const LISTED = "The guide to the firmware language lists what is.";
const ALTERNATIVES: Readonly<Record<string, string>> = {
  Buffer: "Use a Uint8Array.",
  BigInt64Array: "Use a BigUint64Array or a Float64Array.",
};
/** reflection.ts compiles these functions in place. */
const REFLECTION = [
  "Object.create",
  "Object.defineProperty",
  "Object.getPrototypeOf",
  "Object.setPrototypeOf",
  "Object.freeze",
  "Symbol.for",
];

/** Returns undefined for an expression that has to be evaluated. */
export function named(body: Body, expression: ts.Expression): Named | undefined {
  const node = unwrapped(expression);
  return body.world.memo(node, "named", () => {
    if (ts.isIdentifier(node)) return namedIdentifier(body, node);
    if (!ts.isPropertyAccessExpression(node)) return undefined;
    const owner = named(body, node.expression);
    if (owner === undefined || owner.kind === "variable") return undefined;
    const { declarationOf } = body.world.program;
    // A namespace can add members to a function, a class or an enum of the same name.
    const isScope = owner.kind === "module" || owner.kind === "enum";
    const member = isScope || !isJavaScript(node) ? declarationOf(node.name) : undefined;
    const isMerged =
      member && !ts.isClassElement(member) && ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Export;
    if (member && (isScope || isMerged)) return namedDeclaration(body, member, node.name.text);
    return isScope ? unsupported(node.getText()) : namedMember(body, owner, keyOf(node.name) as string);
  });
}

function namedIdentifier(body: Body, node: ts.Identifier): Named {
  const { program } = body.world;
  const name = node.text;
  const declaration = program.declarationOf(node);
  if (declaration !== undefined && program.originOf(declaration) !== "standard")
    return namedDeclaration(body, declaration, name);
  const isKnown = declaration !== undefined || ["undefined", "globalThis", "global"].includes(name);
  return isKnown ? namedGlobal(body, name) : unsupported(name);
}

/** Returns what one of JavaScript's global names stands for. */
export function namedGlobal(body: Scope, name: string): Named {
  const { program, shapes } = body.world;
  if (name === "undefined") return { kind: "constant", value: undefined };
  if (name === "globalThis" || name === "global") return { kind: "global", name };
  if (name === "NaN" || name === "Infinity") return { kind: "constant", value: Number(name) };
  if (name in INTEGER_RANGES || /^[iuf](32|64)$/.test(name)) return { kind: "conversion", name };
  const shape = shapes.typedArrays.get(name);
  if (shape !== undefined) return { kind: "typed array", shape };
  const implementation = program.libraryExport(name + LIBRARY_SUFFIX) ?? program.libraryExport(name);
  return implementation ? namedDeclaration(body, implementation, name) : unsupported(name);
}

export function namedDeclaration(body: Scope, declaration: ts.Declaration, name: string): Named {
  const { originOf, checker, libraryExport } = body.world.program;
  const origin = originOf(declaration);
  if (ts.isSourceFile(declaration) || ts.isModuleDeclaration(declaration))
    return { kind: "module", declaration };
  if (ts.isIdentifier(declaration)) return { kind: "variable", declaration };
  if (ts.isClassLike(declaration) && origin === "sdk") return { kind: "class", declaration };
  // The SDK's declarations include functions that the library implements, such as `sleep`.
  const isImplemented = origin === "sdk" && declaration.getFullText().includes("@library");
  if (isImplemented)
    return {
      kind: "function",
      declaration: libraryExport(ts.getNameOfDeclaration(declaration)?.getText() ?? "") as ts.Declaration,
    };
  if (origin === "sdk" || origin === "primitive") return { kind: origin, declaration };
  const isAmbient = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Ambient;
  if (ts.isEnumMember(declaration)) return { kind: "constant", value: checker.getConstantValue(declaration) };
  if (isAmbient || declaration.getSourceFile().isDeclarationFile)
    return {
      kind: "unsupported",
      message: `${name} is declared, but its code is missing. Import it from a .ts file or an ES module.`,
    };
  if (ts.isFunctionDeclaration(declaration) && origin === "app" && !body.world.scopes.isConstant(declaration))
    return { kind: "variable", declaration };
  if (ts.isClassLike(declaration)) return { kind: "class", declaration };
  if (ts.isEnumDeclaration(declaration)) return { kind: "enum", declaration };
  if (isVariable(declaration) || ts.isPropertyDeclaration(declaration) || ts.isExportAssignment(declaration))
    return { kind: "variable", declaration };
  if (ts.isFunctionDeclaration(declaration) || ts.isMethodDeclaration(declaration))
    return { kind: "function", declaration };
  return unsupported(name);
}

/** Returns a static member, or undefined for a property that has to be read from the owner's value. */
export function namedMember(body: Scope, owner: Named, key: string): Named | undefined {
  const { world } = body;
  if (owner.kind === "unsupported") return owner;
  const isOwn = owner.kind === "class" && world.program.originOf(owner.declaration) === "app";
  if (!isOwn && (key in Function || key.startsWith("\0"))) return undefined;
  const text = `${titleOfNamed(body, owner)}.${key}`;
  if (owner.kind === "typed array") {
    if (key === "BYTES_PER_ELEMENT")
      return { kind: "constant", value: 2 ** (owner.shape.element?.shift ?? 0) };
    return key === "from" || key === "of" ? { ...owner, method: key } : unsupported(text);
  }
  if (owner.kind !== "class") return undefined;
  const declarations = findMembers(world, owner.declaration, key, true);
  const [declaration] = declarations;
  if (world.program.originOf(owner.declaration) === "library") {
    const standard = { MathObject: Math, NumberObject: Number }[owner.declaration.name?.text ?? ""];
    const value: unknown = standard && Reflect.get(standard, key);
    if (REFLECTION.includes(text)) return { kind: "reflection", name: key };
    if (SYMBOL_KEYS.has(text)) return { kind: "symbol", name: key };
    if (typeof value === "number") return { kind: "constant", value };
    if (standard === Math && isMathFunction(key)) return { kind: "math", name: key, declaration };
  }
  if (declaration === undefined) return isOwn ? undefined : unsupported(text);
  return ts.isAccessor(declaration)
    ? { kind: "accessor", declarations }
    : namedDeclaration(body, declaration, key);
}

function unsupported(name: string): Named {
  return { kind: "unsupported", message: `${name} is not supported. ${ALTERNATIVES[name] ?? LISTED}` };
}

/** Returns the `name` that a class or a built-in function has in JavaScript. */
export function titleOfNamed({ world }: Scope, target: Named): string {
  if (target.kind === "typed array") return target.method ?? target.shape.name;
  if (target.kind !== "class") return "name" in target ? target.name : "";
  const name = functionNameOf(target.declaration);
  return world.program.originOf(target.declaration) === "library" ? name.replace(/Object$/, "") : name;
}

/** Whether an expression only decides which code runs, as when a package looks for a feature. */
export function isTested(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isParenthesizedExpression(parent)) return isTested(parent);
  if (ts.isTypeOfExpression(parent) || ts.isIfStatement(parent)) return true;
  if (ts.isPrefixUnaryExpression(parent)) return parent.operator === ts.SyntaxKind.ExclamationToken;
  if (ts.isConditionalExpression(parent)) return parent.condition === node;
  if (!ts.isBinaryExpression(parent) || !["&&", "||"].includes(parent.operatorToken.getText())) return false;
  return parent.left === node || isTested(parent) || isTypeTest(parent.left);
}

function isTypeTest(node: ts.Node): boolean {
  return ts.isBinaryExpression(node) && [node.left, node.right].some(ts.isTypeOfExpression);
}
