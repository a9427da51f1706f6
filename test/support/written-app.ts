/** Writes an app of a few lines into a folder that is removed after the test file. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll } from "vitest";
import { CAPABILITIES } from "../../protocols/table.ts";

const BUILD = join(import.meta.dirname, "../../build");

/** Returns a function that writes an app with every capability, and returns the path of its app.ts. */
export function appWriter(): (lines: readonly string[], manifest?: object) => string {
  mkdirSync(BUILD, { recursive: true });
  const folder = mkdtempSync(join(BUILD, "written-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return (lines, manifest = {}) => {
    const home = mkdtempSync(join(folder, "app-"));
    const about = { name: "trial", version: "1.0.0", capabilities: Object.keys(CAPABILITIES), ...manifest };
    writeFileSync(join(home, "app.json"), JSON.stringify(about));
    writeFileSync(join(home, "app.ts"), lines.join("\n"));
    return join(home, "app.ts");
  };
}
