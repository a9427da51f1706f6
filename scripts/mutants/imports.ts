/** Finds which files load which others. It reads the texts with patterns, since parsing all would take seconds. */
import { posix } from "node:path";
import { PROGRAMS } from "../entry-points.ts";

/** The text of every TypeScript file, by its path from the repository's root. */
export type Texts = ReadonlyMap<string, string>;

/** Maps each file to the files that import it, or start it as a program or a thread. */
export function importersIn(texts: Texts): ReadonlyMap<string, readonly string[]> {
  const importers = new Map<string, string[]>();
  for (const [path, text] of texts)
    for (const target of new Set(targetsOf(path, text).filter((target) => texts.has(target)))) {
      if (!importers.has(target)) importers.set(target, []);
      importers.get(target)?.push(path);
    }
  return importers;
}

/** Returns the file itself, and every file that loads it directly or through others. */
export function dependentsOf(
  file: string,
  importers: ReadonlyMap<string, readonly string[]>,
): ReadonlySet<string> {
  const found = new Set([file]);
  for (const path of found) for (const importer of importers.get(path) ?? []) found.add(importer);
  return found;
}

function targetsOf(path: string, text: string): readonly string[] {
  const code = text.replaceAll(/^(?:import|export) type [^;]*;/gm, "");
  const named = (pattern: RegExp): string[] => [...code.matchAll(pattern)].map(([, name = ""]) => name);
  // AssemblyScript leaves out the ending.
  const withEnding = (name: string): string => (/\.tsx?$/.test(name) ? name : `${name}.ts`);
  return [
    ...named(/"(\.\.?\/[^"\n]+)"/g).map((name) => withEnding(posix.join(path, "..", name))),
    ...named(/"((?:assembly|host|test)\/[^"\n]+\.ts)"/g),
    ...named(/"tardigrade\/([a-z]+)"/g).map((name) => `host/exports/${name}.ts`),
    ...named(/(?:codeFile\("|build\/programs\/)([a-z-]+)/g).map((name) => PROGRAMS[name] ?? ""),
  ];
}
