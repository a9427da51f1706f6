/** Reads the repository's Markdown pages. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryFiles } from "./repository-files.ts";

export const documents: readonly string[] = repositoryFiles().filter((path) => path.endsWith(".md"));

/** The path begins at the repository's root. */
export function read(path: string): string {
  return readFileSync(join(import.meta.dirname, "../..", path), "utf8");
}

/** Returns the contents of a page's code blocks in one language, such as `yaml` or `ts firmware`. */
export function blocks(path: string, language: string): readonly string[] {
  return [...read(path).matchAll(/^```(.*)\n([\s\S]*?)^```$/gm)]
    .filter(([, head]) => head === language)
    .map(([, , body = ""]) => body);
}
