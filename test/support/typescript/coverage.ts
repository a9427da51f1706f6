/**
 * Lists what firmware in TypeScript supports, and finds out which of it some sources leave unused. A member
 * is named like `Map.prototype.get` or `Math.sin`, and all typed arrays count as `TypedArray`.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { isMathFunction } from "../../../boards/toolchain/front-end/lower/operations/math.ts";
import { FIXTURES } from "./compare.ts";
import { TYPED_ARRAYS } from "./random-patterns.ts";

const SUPPORT = join(import.meta.dirname, "../../../firmware/typescript");
const LIBRARY = join(SUPPORT, "library");
const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  lib: ["lib.es2023.d.ts"],
  module: ts.ModuleKind.Preserve,
  types: [],
  strict: true,
};

/** The front end compiles these in place, so the library does not have them. */
const BUILT_IN = [
  ...TYPED_ARRAYS,
  "BigUint64Array",
  "ArrayBuffer",
  "sleep",
  "Array.prototype.length",
  "String.prototype.length",
  "TypedArray.prototype.length",
  "Iterator.prototype.next",
];

const SYNTAX =
  `ArrowFunction FunctionExpression FunctionDeclaration AwaitExpression TypeParameter ClassDeclaration
  HeritageClause Constructor GetAccessor SetAccessor MethodDeclaration PropertyDeclaration PrivateIdentifier
  StaticKeyword AbstractKeyword SuperKeyword ThisKeyword InterfaceDeclaration UnionType TupleType EnumDeclaration
  ObjectLiteralExpression ComputedPropertyName ShorthandPropertyAssignment SpreadAssignment SpreadElement
  ObjectBindingPattern ArrayBindingPattern DotDotDotToken OmittedExpression QuestionDotToken TemplateExpression
  BigIntLiteral ConditionalExpression TypeOfExpression VoidExpression DeleteExpression NamespaceImport
  NonNullExpression SatisfiesExpression IfStatement ForStatement ForOfStatement ForInStatement WhileStatement
  DoStatement SwitchStatement DefaultClause LabeledStatement BreakStatement ContinueStatement ReturnStatement
  ThrowStatement TryStatement CatchClause`.split(/\s+/);
const OPERATORS =
  `+ - * / % ** & | ^ << >> >>> && || ?? = += -= *= /= %= **= &= |= ^= <<= >>= >>>= &&= ||= ??=
  < <= > >= == != === !== in instanceof , +x -x ~x !x ++x --x x++ x--`.split(/\s+/);

/** Returns what is supported, but is used by none of the sources. They may import the fixtures' show.ts. */
export function unusedBy(sources: readonly string[]): string[] {
  const files = new Map(sources.map((text, index) => [join(FIXTURES, `source-${index}.ts`), text]));
  const host = ts.createCompilerHost(OPTIONS, true);
  host.readFile = (path) => files.get(path) ?? ts.sys.readFile(path);
  const library = readdirSync(LIBRARY).map((name) => join(LIBRARY, name));
  const declarations = ["globals.d.ts", "sdk.generated.d.ts"].map((name) => join(SUPPORT, name));
  const program = ts.createProgram([...library, ...declarations, ...files.keys()], OPTIONS, host);
  const checker = program.getTypeChecker();
  const syntax = new Map(SYNTAX.map((name) => [ts.SyntaxKind[name as "Block"] as ts.SyntaxKind, name]));
  const unused = new Set([...libraryMembers(program), ...BUILT_IN, ...SYNTAX, ...OPERATORS]);
  // Types are slow to compute, so only names that are still unused are looked up.
  const lastNames = (): Set<string> => new Set([...unused].map((name) => name.split(".").at(-1) as string));
  let wanted = lastNames();
  const visit = (node: ts.Node): void => {
    if (ts.isImportSpecifier(node)) return;
    const isWanted = ts.isIdentifier(node) && wanted.has(node.text);
    const names = isWanted ? standardNames(checker, node) : [syntax.get(node.kind), operatorOf(node)];
    for (const name of names) if (name !== undefined && unused.delete(name)) wanted = lastNames();
    ts.forEachChild(node, visit);
  };
  for (const path of files.keys()) if (unused.size > 0) visit(program.getSourceFile(path) as ts.SourceFile);
  return [...unused];
}

/** A member of the library is public if Node has a member of the same name. */
function libraryMembers(program: ts.Program): string[] {
  const checker = program.getTypeChecker();
  const index = checker.getSymbolAtLocation(program.getSourceFile(join(LIBRARY, "index.ts")) as ts.Node);
  const names = checker.getExportsOfModule(index as ts.Symbol).flatMap((symbol) => {
    const name = symbol.name === "AnyObject" ? "Object" : symbol.name.replace(/(?<=.)Object$/, "");
    const standard = standardNamed(name);
    if (standard === undefined || name === "Function") return [];
    if (!(symbol.flags & ts.SymbolFlags.Class)) return [name];
    const keysOf = (type: ts.Type): string[] => type.getProperties().map((member) => member.name);
    const statics = keysOf(checker.getTypeOfSymbol(symbol));
    const members = keysOf(checker.getDeclaredTypeOfSymbol(symbol));
    const isCompiled = (key: string): boolean =>
      name === "Math"
        ? isMathFunction(key) || /^[A-Z]/.test(key)
        : name === "Number" && typeof standard[key] === "number" && key !== "length";
    const isStatic = (key: string): boolean =>
      statics.includes(key) || isCompiled(key) || (name === "TypedArray" && members.includes(key));
    const isSubclass = name.endsWith("Error") && name !== "Error";
    const sample = SAMPLES[name] ?? standard.prototype ?? {};
    return [
      ...(name === "TypedArray" ? [] : [name]),
      ...Object.getOwnPropertyNames(standard)
        .filter((key) => key !== "prototype" && isStatic(key))
        .map((key) => `${name}.${key}`),
      ...members
        .filter((key) => key in sample && !(isSubclass && key in (SAMPLES.Error as object)))
        .map((key) => `${name}.prototype.${key}`),
    ];
  });
  return [...new Set(names)];
}

/** These have members that their prototypes lack. */
const SAMPLES: Readonly<Record<string, object>> = {
  TypedArray: new Uint8Array(),
  Error: new Error("", { cause: 0 }),
  AggregateError: new AggregateError([]),
};

function standardNamed(name: string): Record<string, object | undefined> | undefined {
  return name === "TypedArray" ? Object.getPrototypeOf(Uint8Array) : Reflect.get(globalThis, name);
}

/** Returns the names in the list that this identifier can stand for. */
function standardNames(checker: ts.TypeChecker, node: ts.Identifier): string[] {
  const { parent } = node;
  if (!ts.isPropertyAccessExpression(parent) || parent.name !== node) {
    const isValue = !ts.isTypeReferenceNode(parent);
    const declaration = checker.getSymbolAtLocation(node)?.declarations?.[0];
    const isStandard =
      declaration && (declaration.getSourceFile().isDeclarationFile || node.text === "sleep");
    return isValue && isStandard ? [node.text] : [];
  }
  const declaration = checker.getSymbolAtLocation(node)?.declarations?.[0];
  if (!declaration?.getSourceFile().isDeclarationFile) return [];
  const general = (name: string): string =>
    TYPED_ARRAYS.includes(name) ? "TypedArray" : name.endsWith("Iterator") ? "Iterator" : name;
  const owner = parent.expression;
  if (ts.isIdentifier(owner) && owner.text in globalThis) return [`${general(owner.text)}.${node.text}`];
  const type = checker.getApparentType(checker.getNonNullableType(checker.getTypeAtLocation(owner)));
  const declaredIn = ts.isInterfaceDeclaration(declaration.parent) ? declaration.parent.name.text : "";
  // TypeScript declares the `toString` of a Map in Object, so the receiver's type counts where Node has more.
  const receiver = general(type.getSymbol()?.name ?? "");
  return [`${receiver in globalThis ? receiver : general(declaredIn)}.prototype.${node.text}`];
}

function operatorOf(node: ts.Node): string | undefined {
  if (ts.isBinaryExpression(node)) return ts.tokenToString(node.operatorToken.kind);
  if (ts.isPrefixUnaryExpression(node)) return `${ts.tokenToString(node.operator)}x`;
  return ts.isPostfixUnaryExpression(node) ? `x${ts.tokenToString(node.operator)}` : undefined;
}
