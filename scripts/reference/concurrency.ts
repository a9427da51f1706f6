/** A page for each concurrency model: its entry point's module comment, its example and its exports. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { COMMON, tablesOf } from "./library-api.ts";
import { page } from "./markdown.ts";

const TITLES = { actors: "Actors", channels: "Channels", stm: "Transactional memory", tasks: "Tasks" };
const read = (path: string) => readFileSync(join(import.meta.dirname, "../..", path), "utf8");

export function concurrencyPages(): readonly (readonly [string, string])[] {
  return Object.entries(TITLES).map(([name, title]) => {
    const entry = `host/exports/${name}.ts`;
    const [comment = ""] = read(entry).split("\n */");
    const [intro = "", ...sections] = comment.replaceAll(/^\/\*\*\n|^ \* ?/gm, "").split("\n\n");
    const example = `\`\`\`ts\n${read(`docs/examples/concurrency/${name}.ts`)}\`\`\``;
    const parts = [intro, example, ...sections, "## Exports", ...tablesOf(name, new Set(COMMON))];
    return [`docs/reference/${name}.md`, page(entry, title, parts)];
  });
}
