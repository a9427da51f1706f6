/**
 * Generates the declarations and the reference of `tardigrade/app`, and of `tardigrade/policy` for apps. Editors get
 * declarations in place of the sources, because a project's own compiler options would apply to those.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { code, page } from "../reference/markdown.ts";

const FOLDER = "firmware/typescript/app";
const LAST = ["./sensors", "./parts/", "./buses/i2c", "./buses/"];
const INTRO = `These are the exports of \`tardigrade/app\`, which [the guide](../guides/firmware.md) teaches. Declare metrics, settings, states, commands, controllers and parts at the top level or in \`setup()\`. A name has 1 to 24 bytes.`;
const POLICY_INTRO = `These are the exports of \`tardigrade/policy\` in an app. [The guide](../library/policies.md#use-policies-in-an-app) teaches them, and says what only Node.js has.`;

export function appApiFiles(): ReadonlyMap<string, string> {
  const app = moduleOf("tardigrade/app", FOLDER);
  const policy = moduleOf("tardigrade/policy", `${FOLDER}/policy`);
  const passedOn = `The module also passes on these names of [the SDK](firmware.md) and [its drivers](drivers.md): ${app.passedOn.map(code).join(", ")}.`;
  return new Map([
    ["firmware/typescript/app.generated.d.ts", app.declarations],
    ["firmware/typescript/policy.generated.d.ts", policy.declarations],
    ["docs/reference/app.md", page(FOLDER, "App API", [INTRO, passedOn, ...app.reference])],
    [
      "docs/reference/app-policies.md",
      page(`${FOLDER}/policy`, "Policies in apps", [POLICY_INTRO, ...policy.reference]),
    ],
  ]);
}

interface Module {
  readonly declarations: string;
  /** The sections of its reference. */
  readonly reference: readonly string[];
  /** The names that it takes from the SDK. */
  readonly passedOn: readonly string[];
}

function moduleOf(name: string, folder: string): Module {
  const lists = parse(sourceOf(folder, "index.ts")).statements.filter(ts.isExportDeclaration);
  const passedOn = lists.filter((list) => !pathOf(list).startsWith("."));
  const sections = sectionsOf(
    folder,
    lists.filter((list) => !passedOn.includes(list)),
  );
  const body = [
    ...(passedOn.length > 0 ? ['import type * as sdk from "tardigrade/firmware";'] : []),
    ...passedOn.map((list) => list.getText()),
    ...sections.map(({ text }) => text),
  ].join("\n");
  return {
    declarations: `// Generated from ${folder} by \`npm run generate\`. Do not edit.\n\ndeclare module "${name}" {\n${body.replace(/^(?=.)/gm, "  ")}\n}\n`,
    reference: sections.map(
      ({ title, text }) =>
        `## ${title}\n\n\`\`\`typescript\n${text.replace(/^export |\bsdk\./gm, "")}\n\`\`\``,
    ),
    passedOn: passedOn.flatMap(namesOf),
  };
}

/** Joins the files that have the same title. Parts follow the rest, and the bases of drivers come last. */
function sectionsOf(
  folder: string,
  lists: readonly ts.ExportDeclaration[],
): readonly { title: string; text: string }[] {
  const rankOf = (list: ts.ExportDeclaration) => LAST.findIndex((start) => pathOf(list).startsWith(start));
  const files = lists.toSorted((a, b) => rankOf(a) - rankOf(b)).map((list) => sectionOf(folder, list));
  return [...new Set(files.map(({ title }) => title))].map((title) => ({
    title,
    text: files.flatMap((file) => (file.title === title ? [file.text] : [])).join("\n\n"),
  }));
}

/** Returns the declarations of the listed names. The title is the first sentence of their file. */
function sectionOf(folder: string, list: ts.ExportDeclaration): { title: string; text: string } {
  const source = sourceOf(folder, pathOf(list));
  const { outputText } = ts.transpileDeclaration(source, { compilerOptions: { stripInternal: true } });
  const text = parse(outputText)
    .statements.filter((one) => namesOf(list).includes((one as ts.DeclarationStatement).name?.text ?? ""))
    .map((one) => outputText.slice(one.getStart(undefined, true), one.end))
    .join("\n\n")
    .replace(/^ *\/\*\*(?:(?!\*\/).)*\*\/\n(?= *private (?!constructor))/gms, "")
    .replace(/^ *(private (?!constructor).*|(\/\*)?\* @setup( \*\/)?)\n| @setup|(?<=^export) declare/gm, "")
    .replace(/^( {4})+/gm, (indent) => indent.slice(indent.length / 2));
  return { title: /\w[^.]*/.exec(source)?.[0] ?? "", text };
}

function namesOf({ exportClause }: ts.ExportDeclaration): readonly string[] {
  return (exportClause as ts.NamedExports).elements.map(({ name }) => name.text);
}

function pathOf({ moduleSpecifier }: ts.ExportDeclaration): string {
  return (moduleSpecifier as ts.StringLiteral).text;
}

function sourceOf(folder: string, path: string): string {
  return readFileSync(join(import.meta.dirname, "../..", folder, path), "utf8");
}

function parse(text: string): ts.SourceFile {
  return ts.createSourceFile("module.ts", text, ts.ScriptTarget.Latest, true);
}
