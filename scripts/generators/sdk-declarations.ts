/**
 * Generates the SDK's declarations for apps in TypeScript, from the SDK's AssemblyScript sources. An editor
 * shows them, and the front end reads from them how to convert each argument (sdk-values.ts).
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";

const FIRMWARE = join(import.meta.dirname, "../../firmware");
const MODULE = "tardigrade/firmware";
export const SDK_DECLARATIONS = "firmware/typescript/sdk.generated.d.ts";

/** An app in TypeScript uses closures and `await` in place of these. */
const LEFT_OUT = new Set(["Alarm", "AlarmListener", "Driver", "EdgeListener", "Steps"]);
/** These return a u64 that needs all its bits, so that a number cannot hold it. */
const BIGINT_RESULTS = /^(hashOf|(LamportClock|HybridClock)\.\w+|Versions\.node)$/;
/** The SDK writes to a Text that is passed under one of these names, so a string cannot stand for it. */
const WRITTEN_TEXTS = new Set(["into", "line"]);
const TYPED_ARRAYS: Readonly<Record<string, string>> = {
  "StaticArray<u8>": "Uint8Array",
  "StaticArray<u64>": "BigUint64Array",
};

/** The functions that firmware/typescript/library implements. */
const FROM_LIBRARY = `/** Returns a promise that is fulfilled after \`ms\` milliseconds, and no sooner than after 1 ms. @library */
export function sleep(ms: number): Promise<void>;
/** Collects garbage, and returns the most bytes that a collection has found alive so far. @library */
export function heapPeak(): number;
/** Returns the size of the heap in bytes. \`heapBytes\` in app.json sets it. @library */
export function heapSize(): number;`;

export function sdkDeclarations(): string {
  const drivers = readdirSync(join(FIRMWARE, "drivers")).filter((name) => name !== "font.ts");
  const files = ["index.ts", ...drivers.sort().map((name) => `drivers/${name}`)];
  const paths = { [MODULE]: [join(FIRMWARE, "index.ts")] };
  const program = ts.createProgram(
    files.map((file) => join(FIRMWARE, file)),
    { noLib: true, types: [], paths },
  );
  const checker = program.getTypeChecker();
  const exportsOf = (file: string): readonly ts.Declaration[] => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(join(FIRMWARE, file)) as ts.SourceFile);
    return checker
      .getExportsOfModule(module as ts.Symbol)
      .filter(({ name }) => !LEFT_OUT.has(name))
      .flatMap(
        (symbol) =>
          (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)
            .valueDeclaration ?? [],
      );
  };
  const classes = new Set(
    exportsOf("index.ts")
      .filter(ts.isClassDeclaration)
      .map(({ name }) => name?.text ?? ""),
  );
  const modules = files.map((file) => {
    const isIndex = file === "index.ts";
    const text = [
      ...exportsOf(file).map((one) => declarationOf(one, classes)),
      ...(isIndex ? [FROM_LIBRARY] : []),
    ].join("\n");
    const used = isIndex ? [] : [...classes].filter((name) => new RegExp(`: ${name}\\b`).test(text));
    const imports = used.length === 0 ? "" : `import { ${used.join(", ")} } from "${MODULE}";\n`;
    return `declare module "${isIndex ? MODULE : `${MODULE}/${file.slice(0, -3)}`}" {\n${indented(imports + text)}\n}\n`;
  });
  return `// Generated from the SDK's sources by \`npm run generate\`. Do not edit.\n\n${modules.join("\n")}`;
}

function declarationOf(node: ts.Declaration, classes: ReadonlySet<string>): string {
  const name = ts.getNameOfDeclaration(node)?.getText() ?? "";
  if (ts.isVariableDeclaration(node))
    return `${commentOf(node.parent.parent)}export const ${name}: ${node.type?.getText()};`;
  if (ts.isFunctionDeclaration(node))
    return signaturesOf(node, { head: `export function ${name}`, path: name, classes }).join("\n");
  const { members } = node as ts.ClassDeclaration;
  const written = members.find(ts.isConstructorDeclaration);
  const properties =
    written?.parameters.filter((one) => ts.isParameterPropertyDeclaration(one, written)) ?? [];
  const lines = [...properties, ...members]
    .filter(isPublic)
    .flatMap((member) => memberOf(member, name, classes));
  const added = [
    // A private member keeps other objects with the same methods from passing for this class.
    `private readonly is${name}: true;`,
    ...(written === undefined ? ["constructor();"] : []),
    ...(name === "Text" ? ["/** Returns the text as a string. */\ntoString(): string;"] : []),
  ];
  return `${commentOf(node)}export class ${name} {\n${indented([...added, ...lines].join("\n"))}\n}`;
}

function memberOf(
  member: ts.ClassElement | ts.ParameterDeclaration,
  owner: string,
  classes: ReadonlySet<string>,
): readonly string[] {
  const name = member.name?.getText() ?? "constructor";
  const path = `${owner}.${name}`;
  if (ts.isPropertyDeclaration(member) || ts.isParameter(member)) {
    const type = typeOf(member.type, classes);
    const isReadonly =
      ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Readonly ||
      !/^([iuf]\d+|boolean)$/.test(type ?? "");
    return type === undefined
      ? []
      : [`${commentOf(member)}${isReadonly ? "readonly " : ""}${name}: ${type};`];
  }
  const head = ts.isGetAccessor(member) ? `get ${name}` : ts.isSetAccessor(member) ? `set ${name}` : name;
  return signaturesOf(member as ts.MethodDeclaration, { head, path, classes });
}

/** Returns nothing for a function that takes or returns something that an app in TypeScript cannot hold. */
function signaturesOf(
  node: ts.SignatureDeclaration,
  { head, path, classes }: { head: string; path: string; classes: ReadonlySet<string> },
): readonly string[] {
  const types = node.parameters.map(({ type }) => typeOf(type, classes));
  const result = node.type && typeOf(node.type, classes);
  if (types.includes(undefined) || (node.type && result === undefined)) return [];
  const parameters = node.parameters.map(({ name, initializer }, index) => {
    const type = types[index] as string;
    const isText = type === "Text" && !WRITTEN_TEXTS.has(name.getText());
    const wider = isText ? " | string" : /^[iu]64$/.test(type) ? " | bigint" : "";
    return `${name.getText()}${initializer ? "?" : ""}: ${type}${wider}`;
  });
  const returned = result === "u64" && BIGINT_RESULTS.test(path) ? "bigint" : result;
  const plain = `${commentOf(node)}${head}(${parameters.join(", ")})${returned && !ts.isSetAccessor(node) ? `: ${returned}` : ""};`;
  if (node.parameters.at(-1)?.name.getText() !== "done") return [plain];
  const comment =
    "/** Without a callback, this returns a promise of the status: 0, or a negative error code. */";
  return [plain, `${comment}\n${head}(${parameters.slice(0, -1).join(", ")}): Promise<i32>;`];
}

function typeOf(node: ts.TypeNode | undefined, classes: ReadonlySet<string>): string | undefined {
  if (node === undefined) return undefined;
  const text = node.getText();
  if (ts.isFunctionTypeNode(node)) {
    const parameters = node.parameters.map(({ name, type }) => `${name.getText()}: ${typeOf(type, classes)}`);
    const result = typeOf(node.type, classes);
    // A command's handler that returns nothing has succeeded.
    return `(${parameters.join(", ")}) => ${result === "i32" ? "i32 | void" : result}`;
  }
  if (text === "bool") return "boolean";
  const isPlain =
    /^([iu](8|16|32|64)|f32|f64|string|void)$/.test(text) || classes.has(text.replace(" | null", ""));
  return isPlain ? text : TYPED_ARRAYS[text];
}

function isPublic(member: ts.Declaration): boolean {
  const hidden = ts.ModifierFlags.Private | ts.ModifierFlags.Protected | ts.ModifierFlags.Static;
  return (ts.getCombinedModifierFlags(member) & hidden) === 0 && !commentOf(member).includes("@internal");
}

function commentOf(node: ts.Node): string {
  const trivia = node.getSourceFile().text.slice(node.pos, node.getStart());
  const comment = /\/\*\*(?:(?!\*\/)[\s\S])*\*\/(?=\s*$)/.exec(trivia)?.[0];
  return comment === undefined ? "" : `${comment.replace(/\n\s+/g, "\n ")}\n`;
}

function indented(text: string): string {
  return text.replace(/^(?=.)/gm, "  ");
}
