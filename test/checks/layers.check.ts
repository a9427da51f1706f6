/**
 * Holds the imports of host/ to what its READMEs say. A sentence such as "It may import `io` and `core`." names
 * the folders beside it that a folder may use. Imports of types count too.
 */
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, test } from "vitest";
import { repositoryFiles } from "../support/repository-files.ts";

const ROOT = join(import.meta.dirname, "../..");
const GATEWAY = "host/gateway/";
/** Each folder directly in these must have that sentence. */
const LAYERED = ["host/", GATEWAY, "host/simulation/"];
/** The folders inside these still import each other. */
const TANGLED = ["host/server/", "host/fleet/", "host/ui/"];

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

const imports = repositoryFiles()
  .filter((path) => /^host\/.*\.tsx?$/.test(path))
  .flatMap((file) =>
    Array.from(read(file).matchAll(/(?:from |import\(|import )"(\.\.?\/[^"]+)"/g), ([, path = ""]) => ({
      file,
      target: posix.join(posix.dirname(file), path),
    })),
  )
  .filter(({ target }) => existsSync(join(ROOT, target)));

/** Returns the folder in which the paths part, and the entry of that folder to which each belongs. */
function partingOf(file: string, target: string): { parent: string; from: string; to: string } {
  const [from, to] = [file.split("/"), target.split("/")];
  const depth = from.findIndex((name, at) => name !== to[at]);
  return { parent: `${from.slice(0, depth).join("/")}/`, from: from[depth] ?? "", to: to[depth] ?? "" };
}

function allowedIn(folder: string): readonly string[] {
  const [sentence] = /It\smay\simport\s[^.]+\./.exec(read(`${folder}/README.md`)) ?? [];
  if (sentence === undefined) throw new Error(`${folder}/README.md must say what it may import.`);
  return Array.from(sentence.matchAll(/`([a-z-]+)`/g), ([, name = ""]) => name);
}

test("a folder imports only what its README allows", () => {
  const forbidden = imports.flatMap(({ file, target }) => {
    const { parent, from, to } = partingOf(file, target);
    const isOutside = !target.startsWith("host/");
    if (isOutside ? to === "protocols" || to === "package.json" : !LAYERED.includes(parent)) return [];
    const folder = isOutside ? file.split("/", 2).join("/") : parent + from;
    return allowedIn(folder).includes(to)
      ? []
      : `${file} imports ${target}, but ${folder}/README.md does not allow ${to}.`;
  });
  expect(forbidden).toEqual([]);
});

test("no folder imports itself by way of others", () => {
  const uses = new Map<string, Set<string>>();
  for (const { file, target } of imports) {
    const { parent, from, to } = partingOf(file, target);
    if (!TANGLED.includes(parent))
      uses.set(parent + from, (uses.get(parent + from) ?? new Set<string>()).add(parent + to));
  }
  const inCycles = [...uses].filter(([entry, direct]) => {
    const reached = new Set(direct);
    for (const one of reached) for (const next of uses.get(one) ?? []) reached.add(next);
    return reached.has(entry);
  });
  expect(inCycles.map(([entry]) => entry)).toEqual([]);
});

test("other folders import exactly the files in host/gateway/front.txt", () => {
  const used = imports.filter(({ file, target }) => target.startsWith(GATEWAY) && !file.startsWith(GATEWAY));
  const front = read(`${GATEWAY}front.txt`).match(/^[^#\s]+/gm) ?? [];
  expect(new Set(used.map(({ target }) => target.slice(GATEWAY.length)))).toEqual(new Set(front));
});
