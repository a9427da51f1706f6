/** Installs Tardigrade with the native dependencies of another system. */

import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../processes.ts";
import { install } from "../runtimes.ts";
import { outputOf } from "./cache.ts";
import { packedTarball } from "./tarball.ts";

/** A space and a letter outside ASCII break careless handling of paths. */
export const HOME_NAME = "Büro 2";
/** Plugins ask the user to install these. */
const EXTRAS = ["@bytecodealliance/jco-transpile"];

/** Copies the working tree without what Git ignores, and returns the paths of the copies. */
export async function copySources(into: string): Promise<readonly string[]> {
  const listed = await outputOf("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
  const paths = listed.split("\0").filter((path) => path !== "" && existsSync(join(ROOT, path)));
  for (const path of paths) cpSync(join(ROOT, path), join(into, path));
  return paths.map((path) => join(into, path));
}

/** `system` has npm's options --os and --cpu. */
export async function installPackage(home: string, system: readonly string[]): Promise<void> {
  const folder = join(home, "installed");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  const { devDependencies } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const extras = EXTRAS.map((name) => `${name}@${devDependencies[name]}`);
  await install(folder, ...system, "--ignore-scripts", ...extras, await packedTarball());
}
