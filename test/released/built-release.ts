/** Takes a pinned release from Git, and builds it once in build/release-VERSION, with today's node_modules. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RELEASED_COMMITS, type ReleasedVersion } from "./versions.ts";

const ROOT = join(import.meta.dirname, "../..");
/** This makes the same bundle as `npm run build`, without the dashboard and the declarations. */
const BUILD = `await (await import("./scripts/build-wasm.ts")).buildWasm();
  const { PROGRAMS } = await import("./scripts/entry-points.ts");
  const folder = (await import("node:fs")).existsSync("scripts/packaging") ? "./scripts/packaging" : "./scripts";
  await (await import(folder + "/bundle.ts")).bundle(PROGRAMS, "dist");`;

export function hasRelease(version: ReleasedVersion): boolean {
  const commit = `${RELEASED_COMMITS[version]}^{commit}`;
  return spawnSync("git", ["cat-file", "-e", commit], { cwd: ROOT }).status === 0;
}

/** Returns the folder that has the release's sources and its dist/cli.js. */
export function builtRelease(version: ReleasedVersion, say: (text: string) => void): string {
  const folder = join(ROOT, "build", `release-${version}`);
  const stamp = join(folder, "built");
  if (existsSync(stamp)) return folder;
  if (!hasRelease(version))
    throw new Error(`This clone lacks version ${version}. Run git fetch --unshallow first.`);
  say(`building version ${version}`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const archive = join(folder, "sources.tar");
  execFileSync("git", ["archive", "--output", archive, RELEASED_COMMITS[version]], { cwd: ROOT });
  execFileSync("tar", ["-xf", archive], { cwd: folder });
  rmSync(archive);
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"), "junction");
  execFileSync(process.execPath, ["--input-type=module", "--eval", BUILD], { cwd: folder, stdio: "inherit" });
  writeFileSync(stamp, RELEASED_COMMITS[version]);
  return folder;
}
