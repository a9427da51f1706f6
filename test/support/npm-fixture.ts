/** Installs the locked packages of a folder in test/fixtures into build/, for the tests that need them. */
import { createHash } from "node:crypto";
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../boards/toolchain/to-c/tools.ts";

/** Returns the folder that has the packages' node_modules. */
export async function installedFixture(name: string): Promise<string> {
  const fixture = join(import.meta.dirname, "../fixtures", name);
  const lock = createHash("sha256").update(readFileSync(join(fixture, "package-lock.json")));
  const folder = join(import.meta.dirname, "../../build/npm", `${name}-${lock.digest("hex").slice(0, 8)}`);
  if (existsSync(join(folder, "installed"))) return folder;
  cpSync(fixture, folder, { recursive: true });
  await run("npm", ["ci", "--prefix", folder, "--ignore-scripts", "--no-audit", "--silent"], folder);
  writeFileSync(join(folder, "installed"), "");
  return folder;
}
