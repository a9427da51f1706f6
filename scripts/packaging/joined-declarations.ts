/**
 * Declarations that one entry point alone reaches go into its own file, which spares the imports between
 * them. What several reach stays where it is: a class with private fields is another type in each copy.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import ts from "typescript";
import { namesOf, target } from "./shaken-declarations.ts";

type Sources = ReadonlyMap<string, ts.SourceFile>;
type Link = ts.ImportDeclaration | ts.ExportDeclaration;

/** `entries` are paths within `folder`. Throws where two files that are joined declare the same name. */
export function joinDeclarations(folder: string, entries: readonly string[]): void {
  const reached = new Map(entries.map((entry) => [entry, reachedFrom(folder, entry)]));
  const isOfOne = (path: string) => [...reached.values()].filter((files) => files.has(path)).length === 1;
  for (const [entry, files] of reached) {
    // Another entry point passes it on.
    if (!isOfOne(entry)) continue;
    const own = new Map([...files].filter(([path]) => isOfOne(path)));
    checkNames(own);
    for (const path of own.keys()) rmSync(join(folder, path));
    writeFileSync(join(folder, entry), joined(entry, own));
  }
}

function reachedFrom(folder: string, entry: string): Sources {
  const files = new Map<string, ts.SourceFile>();
  const paths = new Set([entry]);
  for (const path of paths) {
    const text = readFileSync(join(folder, path), "utf8");
    const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
    files.set(path, source);
    for (const { moduleSpecifier } of source.statements.filter(isLink))
      if (moduleSpecifier !== undefined) paths.add(target(path, moduleSpecifier));
  }
  return files;
}

/** The compiler would merge two interfaces of one name without a word. */
function checkNames(files: Sources): void {
  const homes = new Map<string, string>();
  for (const [path, { statements }] of files) {
    for (const name of statements.flatMap(namesOf)) {
      const home = homes.get(name) ?? path;
      if (home !== path) throw new Error(`${home} and ${path} both declare ${name}; rename one.`);
      homes.set(name, path);
    }
  }
}

function joined(entry: string, files: Sources): string {
  const imports = new Map<string, Set<string>>();
  const texts: string[] = [];
  for (const [path, { statements }] of files) {
    for (const statement of statements) {
      const text = statement.getFullText().trim();
      if (!isLink(statement)) texts.push(path === entry ? text : text.replace(/^export /m, ""));
      else if (statement.moduleSpecifier !== undefined) {
        const from = target(path, statement.moduleSpecifier);
        if (path === entry && ts.isExportDeclaration(statement))
          texts.push(files.has(from) ? text.replace(/ from "[^"]+";$/, ";") : text);
        else if (!files.has(from))
          imports.set(from, new Set([...(imports.get(from) ?? []), ...listed(statement)]));
      } else if (path === entry) texts.push(text);
    }
  }
  const heads = [...imports].map(([from, names]) => {
    const specifier = relative(dirname(entry), from)
      .replaceAll("\\", "/")
      .replace(/\.d\.ts$/, ".ts");
    return `import { ${[...names].join(", ")} } from "${specifier}";`;
  });
  return `${[...heads, ...texts].join("\n")}\n`;
}

function isLink(statement: ts.Statement): statement is Link {
  return ts.isImportDeclaration(statement) || ts.isExportDeclaration(statement);
}

function listed(link: Link): readonly string[] {
  const list = ts.isImportDeclaration(link) ? link.importClause?.namedBindings : link.exportClause;
  if (list === undefined || !("elements" in list)) throw new Error(`Name what is taken: ${link.getText()}`);
  return list.elements.map((one) => one.getText().replace(/^type /, ""));
}
