/** Writes an app of a few lines into a folder that is removed after the test file. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll } from "vitest";
import { CAPABILITIES } from "../../../protocols/table.ts";
import { createAppFolder } from "./app-folder.ts";

/** Returns a function that writes an app with every capability, and returns the path of its app.ts. */
export function appWriter(): (lines: readonly string[], manifest?: object) => string {
  const folders: string[] = [];
  afterAll(() => {
    for (const folder of folders) rmSync(folder, { recursive: true, force: true });
  });
  return (lines, manifest = {}) => {
    const home = createAppFolder(JSON.stringify([lines, manifest]));
    folders.push(home);
    const about = {
      name: "trial",
      version: "1.0.0",
      language: "assemblyscript",
      capabilities: Object.keys(CAPABILITIES),
      ...manifest,
    };
    writeFileSync(join(home, "app.json"), JSON.stringify(about));
    writeFileSync(join(home, "app.ts"), lines.join("\n"));
    return join(home, "app.ts");
  };
}
