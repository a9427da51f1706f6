/**
 * Holds the imports to what the READMEs say. Imports of types count too. A README has two ways to say it:
 * - A sentence such as "It may import `io` and `core`." names the folders beside it that a folder may use.
 * - A table lists the folders inside it, each of which may use those in the rows above.
 */
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, test } from "vitest";
import { repositoryFiles } from "../support/repository-files.ts";

const ROOT = join(import.meta.dirname, "../..");
const GATEWAY = "host/gateway/";
/** Each folder directly in these must have that sentence. */
const LAYERED = ["host/", GATEWAY, "host/simulation/"];
const TOP_FOLDERS = ["assembly/", "bench/", "boards/", "firmware/", "host/", "protocols/", "scripts/"];
/** The README of each of these must have that table. */
const ORDERED = [
  "assembly/",
  "bench/",
  "boards/",
  "boards/toolchain/",
  "boards/toolchain/front-end/",
  "firmware/",
  "host/fleet/",
  "host/server/",
  "scripts/",
];

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

const files = repositoryFiles().filter((path) => TOP_FOLDERS.some((top) => path.startsWith(top)));
const imports = files
  .filter((path) => /\.tsx?$/.test(path) && !path.startsWith("bench/apps/"))
  .flatMap((file) =>
    Array.from(read(file).matchAll(/(?:from |import\(|import )"(\.\.?\/[^"]+)"/g), ([, path = ""]) => ({
      file,
      target: posix.join(posix.dirname(file), path),
    })),
  )
  // AssemblyScript leaves out the extension.
  .map(({ file, target }) => ({ file, target: existsSync(join(ROOT, target)) ? target : `${target}.ts` }))
  .filter(({ target }) => existsSync(join(ROOT, target)));

/** Returns the folder in which the paths part, and the entry of that folder to which each belongs. */
function partingOf(file: string, target: string): { parent: string; from: string; to: string } {
  const [from, to] = [file.split("/"), target.split("/")];
  const depth = from.findIndex((name, at) => name !== to[at]);
  return { parent: `${from.slice(0, depth).join("/")}/`, from: from[depth] ?? "", to: to[depth] ?? "" };
}

function allowedIn(folder: string): readonly string[] {
  const [sentence] = /(It|\/`)\smay\simport\s[^.]+\./.exec(read(`${folder}/README.md`)) ?? [];
  if (sentence === undefined) throw new Error(`${folder}/README.md must say what it may import.`);
  return Array.from(sentence.matchAll(/`([a-z-]+)`/g), ([, name = ""]) => name);
}

test("a folder imports only what its README allows", () => {
  const forbidden = imports.flatMap(({ file, target }) => {
    const { parent, from, to } = partingOf(file, target);
    const isInHost = file.startsWith("host/");
    if (parent !== "/" && !LAYERED.includes(parent)) return [];
    if (to === "package.json" || (isInHost && to === "protocols")) return [];
    const folder = parent === "/" ? file.split("/", isInHost ? 2 : 1).join("/") : parent + from;
    return allowedIn(folder).includes(to)
      ? []
      : `${file} imports ${target}, but ${folder}/README.md does not allow ${to}.`;
  });
  expect(forbidden).toEqual([]);
});

test.each(ORDERED)("%sREADME.md lists each folder below those that it imports", (folder) => {
  const rows = Array.from(read(`${folder}README.md`).matchAll(/^\| \[([a-z-]+)\]/gm), ([, name]) => name);
  const inside = files.flatMap((path) => new RegExp(`^${folder}([^/]+)/`).exec(path)?.[1] ?? []);
  expect(new Set(rows)).toEqual(new Set(inside));
  const upwards = imports.filter(({ file, target }) => {
    const { parent, from, to } = partingOf(file, target);
    return parent === folder && rows.includes(from) && rows.indexOf(to) > rows.indexOf(from);
  });
  expect(upwards).toEqual([]);
});

test("no folder imports itself by way of others", () => {
  const uses = new Map<string, Set<string>>();
  for (const { file, target } of imports) {
    const { parent, from, to } = partingOf(file, target);
    // The sentences decide between top folders. Scripts, benchmarks and tests do share helpers both ways.
    if (parent !== "/")
      uses.set(parent + from, (uses.get(parent + from) ?? new Set<string>()).add(parent + to));
  }
  const inCycles = [...uses].filter(([entry, direct]) => {
    const reached = new Set(direct);
    for (const one of reached) for (const next of uses.get(one) ?? []) reached.add(next);
    return reached.has(entry) && posix.extname(entry) === "";
  });
  expect(inCycles.map(([entry]) => entry)).toEqual([]);
});

test("other folders import exactly the files in host/gateway/front.txt", () => {
  const used = imports.filter(
    ({ file, target }) => target.startsWith(GATEWAY) && file.startsWith("host/") && !file.startsWith(GATEWAY),
  );
  const front = read(`${GATEWAY}front.txt`).match(/^[^#\s]+/gm) ?? [];
  expect(new Set(used.map(({ target }) => target.slice(GATEWAY.length)))).toEqual(new Set(front));
});
