/**
 * What a name stands for. Some expressions are resolved when the app is built and have no value of their
 * own: a class, an enum, a module, `Math`. Their members are resolved here too.
 */
import ts from "typescript";
import type { Body } from "./body.ts";
import { classNamed, findMembers } from "./classes.ts";
import { INTEGER_RANGES } from "./conversions.ts";
import { isMathFunction } from "./math.ts";
import { isVariable } from "./scopes.ts";
import type { Shape } from "./shapes.ts";
import { isBufferOfDataView, keyOf, unwrapped } from "./syntax.ts";

export type Named =
  | { readonly kind: "constant"; readonly value: number | string | undefined }
  | { readonly kind: "variable" | "function" | "sdk" | "primitive"; readonly declaration: ts.Declaration }
  | { readonly kind: "accessor"; readonly declarations: readonly ts.ClassElement[] }
  | { readonly kind: "class"; readonly declaration: ts.ClassDeclaration }
  | { readonly kind: "enum"; readonly declaration: ts.EnumDeclaration }
  | { readonly kind: "typed array"; readonly shape: Shape; readonly method?: string }
  | { readonly kind: "math"; readonly name: string; readonly declaration: ts.Declaration | undefined }
  | { readonly kind: "conversion"; readonly name: string }
  | { readonly kind: "module" }
  | { readonly kind: "unsupported"; readonly message: string };

const LISTED = "The guide to the firmware language lists what is.";
const ALTERNATIVES: Readonly<Record<string, string>> = {
  Date: "Use now() for durations, and wallMs() or LocalTime for the time of day.",
  RegExp: "Use indexOf, startsWith, split or a loop over the characters.",
  Symbol: "Use a string, an enum or a private field.",
  WeakMap: "Use a Map.",
  WeakSet: "Use a Set.",
  ArrayBuffer: "Create a Uint8Array, and write `new DataView(bytes.buffer)` for other types.",
  BigInt64Array: "Use a BigUint64Array or a Float64Array.",
  "Object.freeze": "Write `as const`, which TypeScript enforces.",
};

/** Returns undefined for an expression that has to be evaluated. */
export function named(body: Body, expression: ts.Expression): Named | undefined {
  const node = unwrapped(expression);
  return body.world.memo(node, "named", () => {
    if (ts.isIdentifier(node)) return namedIdentifier(body, node);
    if (!ts.isPropertyAccessExpression(node)) return undefined;
    const owner = named(body, node.expression);
    return owner && namedMember(body, owner, node);
  });
}

function namedIdentifier(body: Body, node: ts.Identifier): Named {
  const { program, shapes } = body.world;
  const name = node.text;
  const declaration = program.declarationOf(node);
  if (declaration === undefined)
    return name === "undefined" ? { kind: "constant", value: undefined } : unsupported(name);
  if (program.originOf(declaration) !== "standard") return namedDeclaration(body, declaration, name);
  if (name === "NaN" || name === "Infinity") return { kind: "constant", value: Number(name) };
  if (name in INTEGER_RANGES || /^[iuf](32|64)$/.test(name)) return { kind: "conversion", name };
  const isBuffer =
    name === "ArrayBuffer" && ts.isNewExpression(node.parent) && isBufferOfDataView(node.parent);
  const shape = shapes.typedArrays.get(isBuffer ? "Uint8Array" : name);
  if (shape !== undefined) return { kind: "typed array", shape };
  const implementation = classNamed(body.world, node) ?? program.libraryExport(name);
  return implementation ? namedDeclaration(body, implementation, name) : unsupported(name);
}

function namedDeclaration(body: Body, declaration: ts.Declaration, name: string): Named {
  const { originOf, checker, libraryExport } = body.world.program;
  const origin = originOf(declaration);
  if (ts.isSourceFile(declaration) || ts.isModuleDeclaration(declaration)) return { kind: "module" };
  if (ts.isClassDeclaration(declaration) && origin === "sdk") return { kind: "class", declaration };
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
  if (ts.isClassDeclaration(declaration)) return { kind: "class", declaration };
  if (ts.isEnumDeclaration(declaration)) return { kind: "enum", declaration };
  if (isVariable(declaration) || ts.isPropertyDeclaration(declaration) || ts.isExportAssignment(declaration))
    return { kind: "variable", declaration };
  if (ts.isFunctionDeclaration(declaration) || ts.isMethodDeclaration(declaration))
    return { kind: "function", declaration };
  return {
    kind: "unsupported",
    message: `A function expression cannot refer to its own name. Declare it as \`function ${name}\`, or assign it to a const.`,
  };
}

function namedMember(body: Body, owner: Named, node: ts.PropertyAccessExpression): Named | undefined {
  const { world } = body;
  const key = keyOf(node.name) as string;
  const text = node.getText();
  if (owner.kind === "unsupported") return owner;
  if (owner.kind === "module" || owner.kind === "enum") {
    const declaration = world.program.declarationOf(node.name);
    return declaration ? namedDeclaration(body, declaration, key) : unsupported(text);
  }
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
    if (typeof value === "number") return { kind: "constant", value };
    if (standard === Math && isMathFunction(key)) return { kind: "math", name: key, declaration };
  }
  if (declaration === undefined) return unsupported(text);
  return ts.isAccessor(declaration)
    ? { kind: "accessor", declarations }
    : namedDeclaration(body, declaration, key);
}

function unsupported(name: string): Named {
  return { kind: "unsupported", message: `${name} is not supported. ${ALTERNATIVES[name] ?? LISTED}` };
}
