/** Installs large programs that only the hunt needs, when a test first asks for them. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { adviceToInstall, installWithApt } from "../../scripts/testing/debian.ts";

const BUILD = join(import.meta.dirname, "../../build");

function isInstalled(name: string): boolean {
  const args = ["--show", "--showformat", `\${db:Status-Status}`, name];
  return spawnSync("dpkg-query", args, { encoding: "utf8" }).stdout?.startsWith("installed") ?? false;
}

/** Installs the packages if the user has agreed. Otherwise it throws an error that names the missing ones. */
export function needDebianPackages(names: readonly string[]): void {
  const missing = (): string[] => names.filter((name) => !isInstalled(name));
  installWithApt(missing());
  if (missing().length > 0) throw new Error(adviceToInstall(missing()));
}

/** Installs packages from conda-forge into `build/FOLDER`, and returns that folder's path. */
export function condaForge(folder: string, packages: readonly string[]): string {
  const prefix = join(BUILD, folder);
  const stamp = join(prefix, "installed.txt");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === packages.join(" ")) return prefix;
  rmSync(prefix, { recursive: true, force: true });
  mkdirSync(BUILD, { recursive: true });
  const args = ["create", "-y", "-q", "-p", prefix, "--override-channels", "-c", "conda-forge", ...packages];
  const { status, stderr, error } = spawnSync("micromamba", args, { encoding: "utf8" });
  if (error !== undefined)
    throw new Error(`This test needs micromamba, to install ${packages.join(", ")}.`, { cause: error });
  if (status !== 0) throw new Error(`micromamba could not install ${packages.join(", ")}:\n${stderr}`);
  writeFileSync(stamp, packages.join(" "));
  return prefix;
}
