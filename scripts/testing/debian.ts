/** Installs Debian packages for tests and benchmarks, but only in CI or with the user's consent. */
import { type SpawnOptions, spawnSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline/promises";

export interface DebianPackage {
  readonly name: string;
  /** A file that exists when the package is installed. It may contain a `*`. */
  readonly proof: string;
  /** Only files of it are read: it is unpacked into build/, without what it depends on. */
  readonly isData?: boolean;
  /** It is a source package, which is unpacked into build/ to be compiled for other processors. */
  readonly isSource?: boolean;
  /** The Debian release that has the source package, if the machine's own may lack it. */
  readonly suite?: string;
}

export const UNPACKED = join(import.meta.dirname, "../../build/debian");
const APT_GET = "/usr/bin/apt-get";
/**
 * A killed apt leaves the machine's packages half installed. The hunt finds a piece's processes by their group
 * and their TMPDIR, so apt gets neither, and always finishes.
 */
const UNSTOPPABLE: SpawnOptions = { detached: true, env: { ...process.env, TMPDIR: undefined } };

export function missingDebianPackages(packages: readonly DebianPackage[]): string[] {
  return packages
    .filter(({ proof }) => !existsSync(proof) && globSync(proof).length === 0)
    .map(({ name }) => name);
}

/** Records the user's consent, also for the processes that this one starts. */
export function allowInstalling(): void {
  process.env.TARDIGRADE_INSTALL = "yes";
}

export function mayInstall(): boolean {
  return existsSync(APT_GET) && (process.env.CI === "true" || process.env.TARDIGRADE_INSTALL === "yes");
}

/** Asks at a terminal whether to install the missing packages. Returns false if some stay missing. */
export async function offerDebianPackages(packages: readonly DebianPackage[]): Promise<boolean> {
  const missing = missingDebianPackages(packages);
  if (missing.length > 0 && !mayInstall() && existsSync(APT_GET) && process.stdin.isTTY) {
    console.error(`These tests need Debian packages that this machine lacks: ${missing.join(", ")}.`);
    using terminal = createInterface({ input: process.stdin, output: process.stderr });
    const answer = await terminal.question("Install them with apt? No service is started or enabled. [y/N] ");
    if (!/^y(es)?$/i.test(answer.trim())) return false;
    allowInstalling();
  }
  return installDebianPackages(packages);
}

/** Does nothing without consent. Users other than root go through sudo. */
export function installWithApt(names: readonly string[]): void {
  if (names.length === 0 || !mayInstall()) return;
  console.error(`Installing ${names.join(", ")}. No service is started or enabled.`);
  // Test files run in parallel, and apt refuses to run twice.
  const args = ["/var/lib/apt", process.execPath, join(import.meta.dirname, "apt.ts"), ...names];
  if (process.getuid?.() === 0) runQuietly("flock", args, UNSTOPPABLE);
  else runQuietly("sudo", ["flock", ...args]);
}

export function adviceToInstall(names: readonly string[]): string {
  const missing = `These Debian packages are missing: ${names.join(" ")}.`;
  if (!existsSync(APT_GET)) return `${missing} This machine has no apt, so use a container with Debian.`;
  if (mayInstall()) return `${missing} They could not be installed.`;
  return `${missing} To install them, run the command again with TARDIGRADE_INSTALL=yes in its environment.`;
}

/** Returns false, and prints their names, if some packages are missing and cannot be installed. */
export function installDebianPackages(packages: readonly DebianPackage[]): boolean {
  if (mayInstall()) installMissing(packages);
  const missing = missingDebianPackages(packages);
  if (missing.length > 0) console.error(adviceToInstall(missing));
  return missing.length === 0;
}

function installMissing(packages: readonly DebianPackage[]): void {
  const missing = (which: (one: DebianPackage) => boolean | undefined): string[] =>
    missingDebianPackages(packages.filter(which));
  installWithApt(missing(({ isData, isSource }) => !isData && !isSource));
  const data = missing(({ isData }) => isData);
  if (data.length > 0) unpack(data);
  for (const suite of new Set(packages.map((one) => one.suite))) {
    const sources = missing((one) => one.isSource && one.suite === suite);
    if (sources.length > 0) unpackSources(sources, suite);
  }
}

/** Shows what a program has printed to its standard error only if it fails. */
function runQuietly(command: string, args: readonly string[], options: SpawnOptions = {}): void {
  const { status, stderr, error } = spawnSync(command, args, {
    ...options,
    stdio: ["ignore", "ignore", "pipe"],
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  if (status !== 0) console.error(`${command} has failed: ${error?.message ?? stderr.slice(-2000)}`);
}

function unpack(names: readonly string[]): void {
  mkdirSync(UNPACKED, { recursive: true });
  runQuietly(APT_GET, ["download", "-q", ...names], { cwd: UNPACKED });
  for (const file of globSync(join(UNPACKED, "*.deb"))) spawnSync("dpkg-deb", ["--extract", file, UNPACKED]);
}

/** It asks the machine's own Debian mirrors, with private lists, so that apt's settings stay as they are. */
function unpackSources(names: readonly string[], suite?: string): void {
  const apt = join(UNPACKED, "apt");
  const release = /^VERSION_CODENAME=(\w+)/m.exec(readFileSync("/etc/os-release", "utf8"))?.[1];
  for (const folder of ["lists/partial", "archives/partial", "parts"])
    mkdirSync(join(apt, folder), { recursive: true });
  for (const file of globSync(["/etc/apt/sources.list", "/etc/apt/sources.list.d/debian.{list,sources}"])) {
    const text = readFileSync(file, "utf8").replace(/^(deb|Types: deb)(?=\s)/gm, "$1-src");
    writeFileSync(
      join(apt, "parts", basename(file)),
      suite && release ? text.replaceAll(release, suite) : text,
    );
  }
  const settings = [
    "Dir::Etc::sourcelist=/dev/null",
    `Dir::Etc::sourceparts=${apt}/parts`,
    `Dir::State::lists=${apt}/lists`,
    `Dir::Cache=${apt}`,
  ].flatMap((setting) => ["-o", setting]);
  for (const command of [["update"], ["source", "--download-only", ...names]])
    runQuietly(APT_GET, [...settings, "-q", ...command], { cwd: apt });
  for (const name of names)
    for (const archive of globSync(join(apt, `${name}_*.orig.tar.?z`))) {
      mkdirSync(join(UNPACKED, name), { recursive: true });
      spawnSync("tar", ["-xf", archive, "--strip-components=1", "-C", join(UNPACKED, name)]);
    }
  rmSync(apt, { recursive: true, force: true });
}
