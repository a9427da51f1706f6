/** The last release as a peer. It is taken from Git and built once, with today's node_modules. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./child.ts";

export const LAST_RELEASE = { name: "Tardigrade", version: "0.5.0" } as const;
const COMMIT = "f4c1c82b";
const FOLDER = join(ROOT, "build", `release-${LAST_RELEASE.version}`);
/** This makes the same bundle as `npm run build`, without the dashboard and the declarations. */
const BUILD = `await (await import("./scripts/build-wasm.ts")).buildWasm();
  await (await import("./scripts/bundle.ts")).bundle({ cli: "host/cli/entry.ts" }, "dist");`;

export function hasLastRelease(): boolean {
  return spawnSync("git", ["cat-file", "-e", `${COMMIT}^{commit}`], { cwd: ROOT }).status === 0;
}

/** Returns the folder that has its sources and its dist/cli.js. */
export function lastRelease(say: (text: string) => void): string {
  const stamp = join(FOLDER, "built");
  if (existsSync(stamp)) return FOLDER;
  if (!hasLastRelease())
    throw new Error(`This clone lacks version ${LAST_RELEASE.version}. Run git fetch --unshallow first.`);
  say(`building version ${LAST_RELEASE.version}`);
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER, { recursive: true });
  const archive = join(FOLDER, "sources.tar");
  execFileSync("git", ["archive", "--output", archive, COMMIT], { cwd: ROOT });
  execFileSync("tar", ["-xf", archive], { cwd: FOLDER });
  rmSync(archive);
  symlinkSync(join(ROOT, "node_modules"), join(FOLDER, "node_modules"), "junction");
  execFileSync(process.execPath, ["--input-type=module", "--eval", BUILD], { cwd: FOLDER, stdio: "inherit" });
  writeFileSync(stamp, COMMIT);
  return FOLDER;
}

export function lastReleaseCli(say: (text: string) => void): string {
  return join(lastRelease(say), "dist/cli.js");
}
