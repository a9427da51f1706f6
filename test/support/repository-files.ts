/** Lists the repository's files without git, which a downloaded archive or a small container lacks. */
import { readdirSync, readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";

const ROOT = join(import.meta.dirname, "../..");

/** Returns the paths from the root, except for hidden files and those that .gitignore names. */
export function repositoryFiles(): readonly string[] {
  const ignored = readFileSync(join(ROOT, ".gitignore"), "utf8").split(/\/?\n/).filter(Boolean);
  const filesIn = (folder: string): string[] =>
    readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}${entry.name}`;
      if (entry.name.startsWith(".") || ignored.includes(`/${path}`)) return [];
      if (ignored.some((glob) => matchesGlob(entry.name, glob))) return [];
      return entry.isDirectory() ? filesIn(`${path}/`) : [path];
    });
  return filesIn("").sort();
}
