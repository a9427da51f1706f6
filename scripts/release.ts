/**
 * `npm run release` checks the present commit, and packs it into build/release. It publishes nothing. After an
 * interruption or a failure, the same command on the same commit continues with what has not succeeded yet.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempDisposableSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ROOT } from "./run-steps.ts";
import { offerDebianPackages } from "./testing/debian.ts";
import { Journal } from "./testing/journal.ts";
import { testFiles } from "./testing/test-files.ts";
import { programsOf } from "./testing/test-plan.ts";
import { packagesOf } from "./testing/test-programs.ts";

const RELEASE = join(ROOT, "build/release");
/** The files wait here until the tests have passed. */
const UNTESTED = join(ROOT, "build/release-untested");
/** The journal lies beside the files that its steps have made, so that it is removed with them. */
const STEPS = join(UNTESTED, "steps.txt");
const PACKING = "packing";
/** This entry point needs an optional package, which its users install. All others must load without it. */
const WITH_PEER = { entry: "./opentelemetry", peer: "@opentelemetry/api" } as const;
const SMALL_PACKAGES = join(ROOT, "build/packages");

interface Manifest {
  readonly version: string;
  readonly files?: readonly string[];
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, { readonly default?: string }>>;
}

function readManifest(...path: string[]): Manifest {
  return JSON.parse(readFileSync(join(...path), "utf8"));
}

function outputOf(command: string, args: readonly string[], cwd: string = ROOT): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, encoding: "utf8" });
  if (status !== 0) throw new Error(`\`${command} ${args.join(" ")}\` failed:\n${error?.message ?? stderr}`);
  return stdout.trimEnd();
}

function npm(args: readonly string[], cwd: string = ROOT): void {
  const script = process.env.npm_execpath;
  if (script === undefined) throw new Error("Start this script with `npm run release`.");
  console.error(`\n— npm ${args.join(" ")}`);
  // With CI=true, a missing program fails the tests that it would otherwise skip.
  const env = { ...process.env, CI: "true" };
  if (spawnSync(process.execPath, [script, ...args], { cwd, env, stdio: "inherit" }).status !== 0)
    throw new Error(`\`npm ${args.join(" ")}\` failed. Its messages stand above.`);
}

/** Returns the present commit, and throws if a file differs from it. */
function cleanCommit(packedPaths: readonly string[] = []): string {
  // Git's ignored files could get into a package too.
  const changes =
    outputOf("git", ["status", "--short"]) ||
    (packedPaths.length > 0 && outputOf("git", ["status", "--short", "--ignored", "--", ...packedPaths]));
  if (changes) throw new Error(`A release holds only committed files. Commit or remove these:\n${changes}`);
  return outputOf("git", ["rev-parse", "HEAD"]);
}

function checkVersion(version: string, commit: string): void {
  if (readManifest(ROOT, "package-lock.json").version !== version)
    throw new Error(
      `package-lock.json does not have version ${version}. Run \`npm install\`, and commit it.`,
    );
  const [heading = ""] = /^## .*/m.exec(readFileSync(join(ROOT, "CHANGELOG.md"), "utf8")) ?? [];
  if (!heading.startsWith(`## [${version}]`))
    throw new Error(
      `CHANGELOG.md begins with "${heading}". Make that "## [${version}]", or change the version.`,
    );
  const tag = outputOf("git", ["tag", "--list", `v${version}`]);
  if (tag !== "" && outputOf("git", ["rev-list", "--max-count=1", tag]) !== commit)
    throw new Error(`Another commit has the tag ${tag}. Raise the version.`);
}

function tarballsIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((file) => file.endsWith(".tgz"))
    .sort();
}

function pack(): void {
  rmSync(SMALL_PACKAGES, { recursive: true, force: true });
  npm(["pack", "--loglevel=error", "--pack-destination", UNTESTED]);
  npm(["run", "pack:small"]);
  for (const file of tarballsIn(SMALL_PACKAGES)) renameSync(join(SMALL_PACKAGES, file), join(UNTESTED, file));
}

function buildManual(): void {
  npm(["run", "manual"]);
  rmSync(join(UNTESTED, "manual"), { recursive: true, force: true });
  renameSync(join(ROOT, "build/manual"), join(UNTESTED, "manual"));
}

/** Installs a package outside the clone, so that it finds only the dependencies that it declares. */
function tryPackage(tarball: string, version: string): void {
  using project = mkdtempDisposableSync(join(tmpdir(), "tardigrade-release-"));
  const name = tarball.replace(`-${version}.tgz`, "");
  const installed = join(project.path, "node_modules", name);
  const install = (what: string): void =>
    npm(["install", "--prefix", project.path, "--no-audit", "--no-fund", what], project.path);
  const importAll = (entries: readonly string[]): void => {
    const imports = entries.map((entry) => `import "${name}${entry.slice(1)}";`);
    writeFileSync(join(project.path, "imports.mjs"), imports.join("\n"));
    outputOf(process.execPath, ["imports.mjs"], project.path);
  };
  install(join(UNTESTED, tarball));
  const { bin = {}, exports = {} } = readManifest(installed, "package.json");
  const entries = Object.keys(exports).filter((entry) => exports[entry]?.default !== undefined);
  importAll(entries.filter((entry) => entry !== WITH_PEER.entry));
  if (entries.includes(WITH_PEER.entry)) {
    install(WITH_PEER.peer);
    importAll([WITH_PEER.entry]);
  }
  for (const program of new Set(Object.values(bin)))
    if (!outputOf(process.execPath, [join(installed, program), "--version"], project.path).includes(version))
      throw new Error(`${program} of ${name} does not print version ${version}.`);
}

function checksumLine(tarball: string): string {
  return `${createHash("sha256")
    .update(readFileSync(join(UNTESTED, tarball)))
    .digest("hex")}  ${tarball}\n`;
}

async function release(): Promise<void> {
  // This refuses every argument.
  parseArgs();
  const { version, files = [] } = readManifest(ROOT, "package.json");
  const commit = cleanCommit(files.filter((path) => path !== "dist"));
  checkVersion(version, commit);
  if (!(await offerDebianPackages(packagesOf(programsOf(testFiles("hunt"))))))
    throw new Error("The tests need Debian packages. To install them, set TARDIGRADE_INSTALL=yes.");
  rmSync(RELEASE, { recursive: true, force: true });
  // The later steps are about the tarballs, so they count only together with those.
  if (!new Journal(STEPS).has(PACKING)) rmSync(UNTESTED, { recursive: true, force: true });
  const journal = new Journal(STEPS);
  const once = (name: string, step: () => void): void => {
    if (journal.has(name)) console.error(`— ${name}: done on this commit already`);
    else {
      step();
      journal.add(name);
    }
  };
  once(PACKING, pack);
  const tarballs = tarballsIn(UNTESTED);
  for (const tarball of tarballs) once(`installing ${tarball}`, () => tryPackage(tarball, version));
  once("the manual", buildManual);
  for (const tier of ["--all", "--release"])
    once(`the tests of ${tier}`, () => npm(["test", "--", tier, "--continue"]));
  if (cleanCommit() !== commit) throw new Error("Another commit was checked out meanwhile. Start again.");
  writeFileSync(join(UNTESTED, "SHA256SUMS"), tarballs.map(checksumLine).join(""));
  rmSync(STEPS);
  renameSync(UNTESTED, RELEASE);
  const minutes = Math.ceil(process.uptime() / 60);
  console.log(`\nVersion ${version} is in build/release, after ${minutes} min. To publish it, run:\n`);
  for (const tarball of tarballs) console.log(`  npm publish ./build/release/${tarball}`);
  console.log(`  git tag v${version} ${commit}`);
}

await release().catch((error: Error) => {
  console.error(`Nothing was released. ${error.message}`);
  process.exitCode = 1;
});
