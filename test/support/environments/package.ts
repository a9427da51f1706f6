/** Packs Tardigrade, and installs it with the native dependencies of another system. */
import assert from "node:assert/strict";
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT, run } from "../processes.ts";
import { install } from "../runtimes.ts";

/** A space and a letter outside ASCII break careless handling of paths. */
export const HOME_NAME = "Büro 2";
/** Plugins and `tardi start` ask the user to install these. */
const EXTRAS = ["@bytecodealliance/jco-transpile", "@observablehq/sample-datasets"];

export async function mustRun(command: string, args: readonly string[], cwd = ROOT): Promise<string> {
  const { code, stdout, stderr } = await run(command, args, { cwd });
  assert.equal(code, 0, `${command} ${args.join(" ")} failed:\n${stdout}${stderr}`);
  return stdout;
}

/** Copies the working tree without what Git ignores, and returns the paths of the copies. */
export async function copySources(into: string): Promise<readonly string[]> {
  const listed = await mustRun("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
  const paths = listed.split("\0").filter((path) => path !== "" && existsSync(join(ROOT, path)));
  for (const path of paths) cpSync(join(ROOT, path), join(into, path));
  return paths.map((path) => join(into, path));
}

/** `system` has npm's options --os and --cpu. */
export async function installPackage(
  scratch: string,
  home: string,
  system: readonly string[],
): Promise<void> {
  // Other test files build and use the repository's own dist/ meanwhile.
  const sources = join(scratch, "sources");
  await copySources(sources);
  symlinkSync(join(ROOT, "node_modules"), join(sources, "node_modules"));
  await mustRun(process.execPath, ["scripts/build.ts"], sources);
  await mustRun("npm", ["pack", "--ignore-scripts"], sources);
  const folder = join(home, "installed");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  const { devDependencies } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const extras = EXTRAS.map((name) => `${name}@${devDependencies[name]}`);
  await install(folder, ...system, "--ignore-scripts", ...extras, ...globSync(join(sources, "*.tgz")));
}
