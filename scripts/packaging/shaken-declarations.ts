/**
 * Declarations without what nobody outside can name: tsc writes those of whole files, most of which are parts
 * of the inside. Kept is what the entry points export, and what that refers to; comments stay, for editors to
 * show.
 */
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import ts from "typescript";

interface Place {
  readonly path: string;
  /** "*" for all of a file. */
  readonly name: string;
}

interface Declared {
  readonly source: ts.SourceFile;
  /** Own declarations by name; some have several. */
  readonly own: ReadonlyMap<string, readonly ts.Statement[]>;
  /** What names from other files stand for here, and what is handed on under a name. */
  readonly imported: ReadonlyMap<string, Place>;
  readonly handedOn: ReadonlyMap<string, Place>;
}

/** Shakes all of `folder`; `entries` are paths within it. */
export function shakeDeclarations(folder: string, entries: readonly string[]): void {
  const files = new Map(
    globSync("**/*.d.ts", { cwd: folder })
      .map((path) => path.replaceAll("\\", "/"))
      .map((path) => [path, read(folder, path)] as const),
  );
  const kept = new Set<ts.Node>();
  const names = new Set<string>();
  const keepName = ({ path, name }: Place): void => {
    const key = `${path} ${name}`;
    const file = files.get(path);
    if (file === undefined || names.has(key)) return;
    names.add(key);
    const { own, imported, handedOn } = file;
    if (name === "*") {
      for (const one of [...own.keys(), ...handedOn.keys()]) keepName({ path, name: one });
      return;
    }
    const from = imported.get(name) ?? handedOn.get(name);
    if (from !== undefined) keepName(from);
    for (const statement of own.get(name) ?? []) keepStatement(path, statement);
  };
  const keepStatement = (path: string, statement: ts.Statement): void => {
    if (kept.has(statement)) return;
    kept.add(statement);
    const visit = (node: ts.Node): void => {
      // The name of a property or parameter refers to nothing.
      const isOwn = "name" in node.parent && node.parent.name === node;
      if (ts.isIdentifier(node) && !isOwn) keepName({ path, name: node.text });
      if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument))
        keepName({ path: target(path, node.argument.literal), name: "*" });
      ts.forEachChild(node, visit);
    };
    visit(statement);
  };
  for (const path of entries) keepName({ path, name: "*" });
  for (const [path, { source }] of files) {
    const isNamed = (name: string) => names.has(`${path} ${name}`);
    const texts = source.statements.flatMap((statement) => textOf(statement, kept, isNamed));
    if (texts.length === 0) rmSync(join(folder, path));
    // What is not exported of a file that exports nothing else would be global.
    else writeFileSync(join(folder, path), `${indented(unwrapped(texts.join("").trim()))}\nexport {};\n`);
  }
}

/** A comment of one plain paragraph on one line: editors wrap it themselves. */
function unwrapped(text: string): string {
  return text.replaceAll(
    /\/\*\*((?:\n +\* [^\s@*|-].*)+)\n +\*\//g,
    (_, lines: string) => `/**${lines.replaceAll(/\n +\*/g, "")} */`,
  );
}

/** By tabs, which take a quarter of what tsc writes. */
function indented(text: string): string {
  return text.replaceAll(/^(?: {4})+/gm, (spaces) => "\t".repeat(spaces.length / 4));
}

function read(folder: string, path: string): Declared {
  const source = ts.createSourceFile(
    path,
    readFileSync(join(folder, path), "utf8"),
    ts.ScriptTarget.Latest,
    true,
  );
  const own = new Map<string, ts.Statement[]>();
  const imported = new Map<string, Place>();
  const handedOn = new Map<string, Place>();
  for (const statement of source.statements) {
    if (ts.isImportDeclaration(statement)) {
      const from = target(path, statement.moduleSpecifier);
      const bindings = statement.importClause?.namedBindings;
      if (bindings !== undefined && ts.isNamespaceImport(bindings))
        imported.set(bindings.name.text, { path: from, name: "*" });
      else
        for (const { name, propertyName } of bindings?.elements ?? [])
          imported.set(name.text, { path: from, name: (propertyName ?? name).text });
    } else if (ts.isExportDeclaration(statement)) {
      if (statement.exportClause === undefined || !ts.isNamedExports(statement.exportClause))
        throw new Error(`${path} hands on all of another file; name what it hands on.`);
      const from = statement.moduleSpecifier === undefined ? path : target(path, statement.moduleSpecifier);
      for (const { name, propertyName } of statement.exportClause.elements)
        handedOn.set(name.text, { path: from, name: (propertyName ?? name).text });
    } else for (const name of namesOf(statement)) own.set(name, [...(own.get(name) ?? []), statement]);
  }
  return { source, own, imported, handedOn };
}

/** The file that `path` means by a specifier. */
export function target(path: string, specifier: ts.Node): string {
  const text = ts.isStringLiteral(specifier) ? specifier.text : "";
  return text.startsWith(".") ? posix.join(dirname(path), text).replace(/(\.d)?\.[tj]s$/, ".d.ts") : text;
}

export function namesOf(statement: ts.Statement): readonly string[] {
  if (ts.isVariableStatement(statement))
    return statement.declarationList.declarations.map(({ name }) => name.getText());
  const { name } = statement as { readonly name?: ts.Node };
  return name === undefined ? [] : [name.getText()];
}

/** Of imports and exports the names that are used; of all else the whole or nothing. */
function textOf(
  statement: ts.Statement,
  kept: ReadonlySet<ts.Node>,
  isNamed: (name: string) => boolean,
): readonly string[] {
  if (kept.has(statement)) return [statement.getFullText()];
  const list = ts.isImportDeclaration(statement)
    ? statement.importClause?.namedBindings
    : ts.isExportDeclaration(statement)
      ? statement.exportClause
      : undefined;
  if (list === undefined) return [];
  if (!("elements" in list)) return isNamed(list.name.getText()) ? [statement.getFullText()] : [];
  const used = list.elements.filter(({ name }) => isNamed(name.getText()));
  if (used.length === 0) return [];
  const text = statement
    .getText()
    .replace(list.getText(), `{ ${used.map((one) => one.getText()).join(", ")} }`);
  return [`\n${text}`];
}
