/**
 * What an entry point exports, with the comments that stand in the source, for tables of the reference.
 * TypeScript's parser reads both languages: their syntax is the same, and nothing here needs types.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import ts from "typescript";
import { code, prose, table } from "./markdown.ts";

const ROOT = join(import.meta.dirname, "../..");

/** An exported name: how it is written, what its comment says, and of a class its members. */
export interface Entry {
  readonly name: string;
  readonly signature: string;
  readonly doc: string;
  readonly isConstant: boolean;
  /** An empty line stands before it, so its comment is also that of the constants behind it. */
  readonly isFirst: boolean;
  readonly members: readonly { readonly signature: string; readonly doc: string }[];
}

/** What an entry point declares itself, then what it passes on. */
export function allOf(entry: string): readonly Entry[] {
  const source = parse(entry);
  const own = source.statements.filter(isExported).flatMap((statement) => entryOf(statement, source));
  return [...own, ...modulesOf(entry).flatMap((path) => passedOn(entry, path))];
}

/** What it passes on of a module, in the order of that source. */
export function passedOn(entry: string, path: string): readonly Entry[] {
  const types = namesFrom(entry, path, "types");
  // What is passed on as a type alone cannot be made by who imports it.
  return entriesOf(path, namesFrom(entry, path)).map((found) =>
    types.has(found.name) && found.signature.startsWith("new ") ? { ...found, signature: found.name } : found,
  );
}

/** The modules that it passes names on from. */
export function modulesOf(entry: string): readonly string[] {
  const statements = parse(entry).statements.filter(ts.isExportDeclaration);
  return [...new Set(statements.map((statement) => pathOf(entry, statement)))];
}

/** The name in the module, and the one under which the entry point passes it on. */
function namesFrom(entry: string, path: string, which: "all" | "types" = "all"): ReadonlyMap<string, string> {
  const statements = parse(entry).statements.filter(ts.isExportDeclaration);
  const from = statements.filter((statement) => pathOf(entry, statement) === path);
  const names = from.flatMap(namesOf).filter(({ isType }) => which === "all" || isType);
  return new Map(names.map(({ name, as }) => [name, as]));
}

/** Entries of the names, in the order of the source. Throws for an unknown name. */
function entriesOf(path: string, names: ReadonlyMap<string, string>): readonly Entry[] {
  const source = parse(path);
  const found = source.statements.flatMap((statement): readonly Entry[] => {
    if (ts.isExportDeclaration(statement)) {
      const passed = namesOf(statement).filter(({ as }) => names.has(as));
      return entriesOf(pathOf(path, statement), new Map(passed.map(({ name, as }) => [name, as])));
    }
    const entries = isExported(statement) ? entryOf(statement, source) : [];
    return entries.flatMap((entry) => {
      const as = names.get(entry.name);
      return as === undefined
        ? []
        : [{ ...entry, name: as, signature: entry.signature.replace(entry.name, as) }];
    });
  });
  if (new Set(found.map(({ name }) => name)).size !== names.size)
    throw new RangeError(`${path} does not export all of ${[...names.keys()]}.`);
  return found;
}

function entryOf(statement: ts.Statement, source: ts.SourceFile): readonly Entry[] {
  const doc = docOf(statement, source);
  const none = { isConstant: false, isFirst: isFirst(statement, source), members: [] } as const;
  if (ts.isFunctionDeclaration(statement)) {
    const name = statement.name?.text ?? "";
    if (isBehindOverloads(statement, source)) return [];
    return [{ ...none, name, signature: `${name}${callOf(statement, source)}`, doc }];
  }
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations.map((declaration) => {
      const name = declaration.name.getText(source);
      const value = literalOf(declaration);
      if (value !== undefined && ts.isObjectLiteralExpression(value)) {
        return {
          ...none,
          name,
          signature: name,
          doc,
          members: value.properties.flatMap((part) => partOf(part, source)),
        };
      }
      return { ...none, name, signature: `${name} = ${value?.getText(source)}`, doc, isConstant: true };
    });
  }
  if (ts.isInterfaceDeclaration(statement)) {
    const name = statement.name.text;
    const members = statement.members
      .filter((member) => !isInternal(member))
      .flatMap((member) => signatureOf(member, source));
    const more = (statement.heritageClauses ?? []).flatMap(({ types }) =>
      types.map((type) => textIn(type, source)),
    );
    return [{ ...none, name, signature: [name, ...more].join(" & "), doc, members }];
  }
  if (ts.isTypeAliasDeclaration(statement)) {
    const name = statement.name.text;
    return [{ ...none, name, signature: `${name} = ${textIn(statement.type, source)}`, doc }];
  }
  return ts.isClassDeclaration(statement) ? [classOf(statement, source)] : [];
}

/** A part of an object that is exported whole. */
function partOf(part: ts.ObjectLiteralElementLike, source: ts.SourceFile): Entry["members"] {
  const call = ts.isMethodDeclaration(part) ? callOf(part, source) : "";
  return [{ signature: `.${part.name?.getText(source)}${call}`, doc: docOf(part, source) }];
}

/** What follows a function's overloads is not for callers. */
function isBehindOverloads({ name, body }: ts.FunctionDeclaration, source: ts.SourceFile): boolean {
  const isOverload = (other: ts.Statement): boolean =>
    ts.isFunctionDeclaration(other) && other.body === undefined && other.name?.text === name?.text;
  return body !== undefined && source.statements.some(isOverload);
}

/** A member of an interface, as a caller writes it. */
function signatureOf(member: ts.TypeElement, source: ts.SourceFile): Entry["members"] {
  const name = `${member.name?.getText(source)}${member.questionToken === undefined ? "" : "?"}`;
  const doc = docOf(member, source);
  if (ts.isMethodSignature(member)) return [{ signature: `${name}${callOf(member, source)}`, doc }];
  if (!ts.isPropertySignature(member)) return [];
  return [
    { signature: `${name}: ${member.type === undefined ? "unknown" : textIn(member.type, source)}`, doc },
  ];
}

/**
 * A type as a reader wants it: without comments and modifiers, and with the words themselves where the source
 * takes them from a constant.
 */
function textIn(node: ts.Node, source: ts.SourceFile): string {
  return node
    .getText(source)
    .replaceAll(/\/\*\*?[\s\S]*?\*\//g, "")
    .replaceAll(/\breadonly /g, "")
    .replaceAll(/keyof typeof (\w+)|\(typeof (\w+)\)\[number\]/g, (text, keys, items) => {
      const words = wordsOf(keys ?? items, source);
      return words.length === 0 ? text : words.join(" | ");
    })
    .replaceAll(/\s+/g, " ");
}

/** Keys of an object, or texts of a list, that stands in the same file or is imported from another. */
function wordsOf(name: string, source: ts.SourceFile): readonly string[] {
  const declaration = source.statements
    .filter(ts.isVariableStatement)
    .flatMap((statement) => statement.declarationList.declarations)
    .find((candidate) => candidate.name.getText(source) === name);
  if (declaration === undefined) {
    const from = source.statements.filter(ts.isImportDeclaration).find((statement) => {
      const bindings = statement.importClause?.namedBindings;
      return (
        bindings !== undefined &&
        ts.isNamedImports(bindings) &&
        bindings.elements.some((element) => element.name.text === name)
      );
    });
    return from === undefined ? [] : wordsOf(name, parse(pathOf(source.fileName, from)));
  }
  const value = literalOf(declaration);
  if (value === undefined) return [];
  if (ts.isArrayLiteralExpression(value)) return value.elements.map((element) => element.getText(source));
  if (!ts.isObjectLiteralExpression(value)) return [];
  return value.properties.map((property) => {
    const key = property.name;
    return JSON.stringify(key !== undefined && ts.isStringLiteral(key) ? key.text : key?.getText(source));
  });
}

/** Without `as const` and the like. */
function literalOf({ initializer }: ts.VariableDeclaration): ts.Expression | undefined {
  let value = initializer;
  while (value !== undefined && (ts.isAsExpression(value) || ts.isSatisfiesExpression(value)))
    value = value.expression;
  return value;
}

function classOf(statement: ts.ClassDeclaration, source: ts.SourceFile): Entry {
  const name = statement.name?.text ?? "";
  const maker = statement.members.find(ts.isConstructorDeclaration);
  const made = maker === undefined || isHidden(maker) ? "" : docOf(maker, source);
  const parameters = maker === undefined ? "()" : callOf(maker, source);
  const members = statement.members
    .filter((member) => !isHidden(member))
    .flatMap((member) => memberOf(member, source));
  return {
    name,
    // What functions give or take is not made by the author.
    signature: isGiven(name, source) ? name : `new ${name}${parameters}`,
    doc: [docOf(statement, source), made].filter(Boolean).join(" "),
    isConstant: false,
    isFirst: true,
    members,
  };
}

/** Functions return it, or pass it to a callback. */
function isGiven(name: string, source: ts.SourceFile): boolean {
  return source.statements
    .filter(ts.isFunctionDeclaration)
    .some(
      (statement) =>
        isExported(statement) &&
        new RegExp(`\\): ${name}\\b|: ${name}\\) =>`).test(callOf(statement, source)),
    );
}

function memberOf(member: ts.ClassElement, source: ts.SourceFile): Entry["members"] {
  const doc = docOf(member, source);
  const dot = ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Static ? "static ." : ".";
  const name = `${dot}${member.name?.getText(source)}`;
  if (ts.isMethodDeclaration(member)) return [{ signature: `${name}${callOf(member, source)}`, doc }];
  if (ts.isGetAccessorDeclaration(member) || ts.isPropertyDeclaration(member)) {
    const type = member.type?.getText(source) ?? "";
    return [{ signature: `${name}${type === "" ? "" : `: ${type}`}`, doc }];
  }
  return [];
}

/** Hides the address of an object's memory, and its status, which means the same everywhere. */
function isHidden(member: ts.ClassElement): boolean {
  const isPrivate =
    (ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Private) !== 0 ||
    (member.name !== undefined && ts.isPrivateIdentifier(member.name));
  const name = member.name !== undefined && ts.isIdentifier(member.name) ? member.name.text : "";
  return (
    isPrivate || isInternal(member) || (name === "at" && !ts.isMethodDeclaration(member)) || name === "status"
  );
}

function isInternal(member: ts.Node): boolean {
  return member.getFullText().includes("@internal");
}

function callOf(call: ts.SignatureDeclaration, source: ts.SourceFile): string {
  const parameters = call.parameters.map((parameter) => {
    const { name, type, initializer, questionToken } = parameter;
    const optional = questionToken === undefined ? "" : "?";
    const written = `${textIn(name, source)}${optional}: ${type === undefined ? "unknown" : textIn(type, source)}`;
    return initializer === undefined ? written : `${written} = ${initializer.getText(source)}`;
  });
  const result = call.type === undefined ? "" : `: ${textIn(call.type, source)}`;
  return `(${parameters.join(", ")})${result === ": void" ? "" : result}`;
}

export function entryTable(entries: readonly Entry[]): string {
  const rows: { signatures: string[]; entry: Entry }[] = [];
  for (const entry of entries) {
    const last = rows.at(-1);
    const isShared = last?.entry.isConstant === true && (last.entry.doc === "" || last.entry.isFirst);
    const isOverload = last !== undefined && last.entry.name === entry.name;
    if (entry.doc === "" && (isOverload || (entry.isConstant && isShared)))
      last?.signatures.push(entry.signature);
    else rows.push({ signatures: [entry.signature], entry });
  }
  return table(rows, [
    { title: "name", of: ({ signatures }) => signatures.map(code).join("<br>") },
    {
      title: "description",
      of: ({ entry }) => [prose(entry.doc), ...membersOf(entry)].filter(Boolean).join("<br>"),
    },
  ]);
}

function membersOf({ members }: Entry): readonly string[] {
  const told = members.filter(({ doc }) => doc !== "");
  const plain = members.filter(({ doc }) => doc === "");
  return [
    ...told.map(({ signature, doc }) => `${code(signature)} ${prose(doc)}`),
    plain.map(({ signature }) => code(signature)).join(", "),
  ].filter(Boolean);
}

const parsed = new Map<string, ts.SourceFile>();
function parse(path: string): ts.SourceFile {
  const known = parsed.get(path);
  if (known !== undefined) return known;
  const source = ts.createSourceFile(
    path,
    readFileSync(join(ROOT, path), "utf8"),
    ts.ScriptTarget.Latest,
    true,
  );
  parsed.set(path, source);
  return source;
}

function pathOf(from: string, { moduleSpecifier }: ts.ExportDeclaration | ts.ImportDeclaration): string {
  if (moduleSpecifier === undefined || !ts.isStringLiteral(moduleSpecifier))
    throw new RangeError(`${from} passes names on without saying from where.`);
  return `${join(dirname(from), moduleSpecifier.text.replace(/\.ts$/, ""))}.ts`;
}

function namesOf({ exportClause, isTypeOnly }: ts.ExportDeclaration): readonly PassedName[] {
  if (exportClause === undefined || !ts.isNamedExports(exportClause)) return [];
  return exportClause.elements.map((element) => ({
    name: (element.propertyName ?? element.name).text,
    as: element.name.text,
    isType: isTypeOnly || element.isTypeOnly,
  }));
}

interface PassedName {
  readonly name: string;
  readonly as: string;
  readonly isType: boolean;
}

function isExported(statement: ts.Statement): boolean {
  return (
    ts.canHaveModifiers(statement) &&
    (ts.getModifiers(statement) ?? []).some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)
  );
}

function docOf(node: ts.Node, source: ts.SourceFile): string {
  const comments = (ts.getLeadingCommentRanges(source.text, node.getFullStart()) ?? [])
    .map(({ pos, end }) => source.text.slice(pos, end))
    .filter((comment) => comment.startsWith("/**"));
  return textOf(comments.at(-1) ?? "");
}

function isFirst(node: ts.Node, source: ts.SourceFile): boolean {
  return /^\s*\n\s*\n/.test(source.text.slice(node.getFullStart()));
}

function textOf(comment: string): string {
  return comment.replaceAll(/^\/\*\*|\*\/$|^\s*\*(?!\/)/gm, "").trim();
}
