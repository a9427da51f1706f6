/** Installs large programs that only `test:deep` needs, when a test first asks for them. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const BUILD = join(import.meta.dirname, "../../build");
const APT = join(import.meta.dirname, "../../scripts/apt.ts");

function isInstalled(name: string): boolean {
  const args = ["--show", "--showformat", `\${db:Status-Status}`, name];
  return spawnSync("dpkg-query", args, { encoding: "utf8" }).stdout?.startsWith("installed") ?? false;
}

/** Only root can install the packages. For other users it throws an error that names the missing ones. */
export function needDebianPackages(names: readonly string[]): void {
  const missing = (): string[] => names.filter((name) => !isInstalled(name));
  if (missing().length > 0 && process.getuid?.() === 0)
    // Test files run in parallel, and apt refuses to run twice.
    spawnSync("flock", ["/var/lib/apt", process.execPath, APT, ...missing()], { stdio: ["ignore", 2, 2] });
  if (missing().length > 0)
    throw new Error(`This test needs Debian packages. Run: apt-get install ${missing().join(" ")}`);
}

/**
 * Installs packages from conda-forge into `build/FOLDER`, and returns that folder's path.
 * `platform` names another system than this one, such as `win-64`.
 */
export function condaForge(folder: string, packages: readonly string[], platform?: string): string {
  const prefix = join(BUILD, folder);
  const wanted = [...(platform === undefined ? [] : ["--platform", platform]), ...packages];
  const stamp = join(prefix, "installed.txt");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === wanted.join(" ")) return prefix;
  rmSync(prefix, { recursive: true, force: true });
  mkdirSync(BUILD, { recursive: true });
  const args = ["create", "-y", "-q", "-p", prefix, "--override-channels", "-c", "conda-forge", ...wanted];
  const { status, stderr, error } = spawnSync("micromamba", args, { encoding: "utf8" });
  if (error !== undefined)
    throw new Error(`This test needs micromamba, to install ${packages.join(", ")}.`, { cause: error });
  if (status !== 0) throw new Error(`micromamba could not install ${packages.join(", ")}:\n${stderr}`);
  writeFileSync(stamp, wanted.join(" "));
  return prefix;
}
