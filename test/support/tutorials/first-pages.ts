/** Reads the path from nothing to an installation, which is the first section of the manual's index. */
import { readFileSync } from "node:fs";

/** Returns the pages in their order, as paths in the repository. */
export function firstPages(): readonly string[] {
  const index = readFileSync(new URL("../../../docs/README.md", import.meta.url), "utf8");
  const [, section = ""] = index.split(/^## /m);
  return Array.from(section.matchAll(/\]\(([^)]+)\)/g), ([, page]) => `docs/${page}`);
}
