/** What the browser must load before it shows anything. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../support/processes.ts";

test("first paint takes less than 100 KB of script", () => {
  const built = join(ROOT, "build/ui");
  const html = readFileSync(join(built, "index.html"), "utf8");
  const first = readdirSync(built).filter((name) => name.endsWith(".js") && html.includes(name));
  // The page itself, and the worker that holds the event stream.
  expect(first.map((name) => name.split("-")[0])).toEqual(["main", "stream"]);
  const main = readFileSync(join(built, first[0] as string), "utf8");
  const imported = [...main.matchAll(/(?:from|import)"\.\/([^"]+)"/g)].map((match) => match[1] as string);
  const bytes = [...first, ...imported].reduce((sum, name) => sum + statSync(join(built, name)).size, 0);
  expect(bytes).toBeLessThan(100_000);
});
