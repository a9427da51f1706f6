/**
 * The declarations of JavaScript's library that an editor reads for an app in TypeScript. They are those of
 * the installed TypeScript, without the values and members that the front end does not support. All types
 * stay, because the declarations of packages may name them.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { loadProgram } from "../../boards/toolchain/front-end/analyse/program.ts";
import { World } from "../../boards/toolchain/front-end/infer/world.ts";
import { classShape } from "../../boards/toolchain/front-end/lower/objects/classes.ts";
import { declaredMemberOf } from "../../boards/toolchain/front-end/lower/objects/member-lookup.ts";
import { namedGlobal, namedMember } from "../../boards/toolchain/front-end/lower/objects/names.ts";
import { ROOT } from "../run-steps.ts";

/** firmware/typescript/editor.json names this path. */
export const EDITOR_LIBRARY = "dist/firmware-library.d.ts";

const NOTICE = "// Tardigrade has joined these files of TypeScript, and removed what firmware cannot use.";
const REFERENCE = /^\/\/\/ <reference .*$/gm;
/** The front end provides these members itself. */
const PROVIDED = ["constructor", "length", "BYTES_PER_ELEMENT"];

export function editorLibrary(): string {
  const supportFolder = join(ROOT, "firmware/typescript");
  const program = loadProgram({
    entry: join(supportFolder, "library/index.ts").replaceAll("\\", "/"),
    supportFolder,
    read: (path) => (existsSync(path) ? readFileSync(path, "utf8") : null),
  });
  const world = new World(program, { trustsTypes: true, checksInference: false });
  const texts = program.standard.map((file) =>
    file.statements
      .flatMap((statement) => unsupportedIn(world, statement))
      .reduceRight((text, { pos, end }) => text.slice(0, pos) + text.slice(end), file.text),
  );
  return [NOTICE, ...texts].join("\n").replace(REFERENCE, "");
}

function unsupportedIn(world: World, node: ts.Statement): readonly ts.Node[] {
  // The namespaces are Intl and Reflect.
  if (ts.isModuleDeclaration(node))
    return (node.body as ts.ModuleBlock).statements.filter((one) => valueNameOf(one) !== undefined);
  if (ts.isInterfaceDeclaration(node))
    return node.members.filter((member) => isUnsupportedMember(world, node.name.text, member));
  const name = valueNameOf(node);
  return name !== undefined && namedGlobal({ world }, name).kind === "unsupported" ? [node] : [];
}

function valueNameOf(node: ts.Statement): string | undefined {
  if (ts.isVariableStatement(node)) return node.declarationList.declarations[0]?.name.getText();
  return ts.isFunctionDeclaration(node) ? node.name?.text : undefined;
}

function isUnsupportedMember(world: World, interfaceName: string, member: ts.TypeElement): boolean {
  // Other declarations use the well-known symbols as keys.
  if (!member.name || !ts.isIdentifier(member.name) || member.getText().includes("unique symbol"))
    return false;
  const key = member.name.text;
  const name = interfaceName.replace(/^Readonly|Constructor$/, "");
  if (!(name in globalThis) || name === "Function" || PROVIDED.includes(key)) return false;
  const owner = namedGlobal({ world }, name);
  if (interfaceName.endsWith("Constructor") || name === "Math" || name === "JSON")
    return namedMember({ world }, owner, key)?.kind === "unsupported";
  const shape =
    owner.kind === "class" ? classShape(world, owner.declaration) : world.shapes.typedArrays.get(name);
  return shape !== undefined && declaredMemberOf(world, shape, key).kind === "missing";
}
