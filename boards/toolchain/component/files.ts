/** The files of an exported component, and how they get into the user's folder without harming others. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { packageRoot } from "../../package-files.ts";
import { BILL_FILE, billOfMaterials, type NpmPackage } from "./bill-of-materials.ts";

/** Texts by their paths in the component, with forward slashes. */
export type ComponentFiles = ReadonlyMap<string, string>;

const BANNER = "Written by `tardi build --sdk`, which overwrites this file.";

/** Returns the text of a file below the package's folder firmware/. */
export function firmwareFile(path: string): string {
  return readFileSync(join(packageRoot(), "firmware", path), "utf8").replaceAll("\r", "");
}

const manifestIn = (folder: string) => JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));

export function ownPackage(): { readonly name: string; readonly version: string } {
  return manifestIn(packageRoot());
}

export function defines(values: Readonly<Record<string, string | number | boolean>>): string {
  return Object.entries(values)
    .map(([name, value]) => `#define ${name} ${typeof value === "boolean" ? Number(value) : value}\n`)
    .join("");
}

/** Writes definitions into the place that a public header keeps for them, so that it stays one file. */
export function withFacts(header: string, comment: string, facts: string): string {
  return header.replace('#include "build.generated.h"\n', () => `/* ${comment} */\n\n${facts}`);
}

/**
 * Returns the path and the text of a source in the folder src/, where it needs no include path. A C file gets
 * `prefix`, so that its object file has no name of the user's. It includes prelude.h, and then `first`.
 */
export function inOneFolder(
  name: string,
  text: string,
  options: { readonly header: string; readonly prefix: string; readonly first?: readonly string[] },
): readonly [string, string] {
  const { header, prefix, first = [] } = options;
  const body = withExactSums(text).replace(
    /^#include "(?:.*\/)?(.*)"$/gm,
    (_line, file: string) =>
      `#include "${file === header || file.startsWith("tardigrade-") ? "../include/" : ""}${file}"`,
  );
  if (!name.endsWith(".c")) return [`src/${name}`, body];
  return [
    `src/${prefix}${name}`,
    ["prelude.h", ...first].map((file) => `#include "${file}"\n`).join("") + body,
  ];
}

/** Sends the sums of doubles that wasm2c has written through firmware/component/double-sum.h. */
function withExactSums(c: string): string {
  return c.replace(
    /\b(var_d\d+) ([-+])= (var_d\d+);/g,
    (_statement, x: string, sign: string, y: string) =>
      `${x} = double_${sign === "+" ? "sum" : "difference"}(${x}, ${y});`,
  );
}

/**
 * Adds the bill of materials. Every component has parts of AssemblyScript's library and of wasm2c's output.
 * `sources` are the app's files, some of which may come from npm.
 */
export function withBill(
  files: ComponentFiles,
  app?: NpmPackage,
  sources: readonly string[] = [],
): ComponentFiles {
  const own = manifestIn(packageRoot());
  const tools = ["assemblyscript", "wabt"].map((name) => ({
    name,
    version: own.dependencies[name],
    license: "Apache-2.0",
  }));
  const folders = sources.flatMap(
    (path) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [],
  );
  const imported = folders.filter((folder) => existsSync(join(folder, "package.json"))).map(manifestIn);
  const subject = {
    type: "firmware",
    name: app?.name ?? "tardigrade-core",
    version: (app ?? own).version,
    description: BANNER,
  };
  return new Map(files).set(BILL_FILE, billOfMaterials(subject, [own, ...tools, ...imported]));
}

/** Throws ARGUMENT, before it writes anything, if a file that is not ours would be overwritten. */
export async function writeComponent(folder: string, files: ComponentFiles): Promise<void> {
  const foreign = [...files.keys()].find((path) => isOurs(join(folder, path)) === false);
  if (foreign !== undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `${join(folder, foreign)} was not written by tardi, and would be overwritten. Give the component a folder of its own, such as --out ${join(folder, "tardigrade")}`,
    );
  // A source of an earlier export would be compiled by a build that takes every file in these folders.
  for (const part of ["include", "port", "sample", "src", "streams"]) {
    const sources = join(folder, part);
    for (const name of existsSync(sources) ? readdirSync(sources) : [])
      if (/\.[ch]$/.test(name) && !files.has(`${part}/${name}`) && isOurs(join(sources, name)))
        await rm(join(sources, name));
  }
  for (const [path, body] of files) {
    const file = join(folder, path);
    const text =
      path === BILL_FILE ? body : `${/\.([ch]|ld)$/.test(path) ? `/* ${BANNER} */` : `# ${BANNER}`}\n${body}`;
    // An unchanged file keeps its time, so that the user's build compiles only what has changed.
    if (existsSync(file) && readFileSync(file, "utf8") === text) continue;
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
  }
}

/** Returns undefined for a file that does not exist. */
function isOurs(file: string): boolean | undefined {
  return existsSync(file) ? readFileSync(file, "utf8").split("\n", 1)[0]?.includes(BANNER) : undefined;
}
