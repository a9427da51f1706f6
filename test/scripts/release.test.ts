// @module-tag slow
// @module-tag release
// @needs git
/**
 * The release command, with the real Git and npm, in a small repository whose package has no dependencies.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { scratchFolder } from "../support/command-line.ts";
import { ROOT } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";

const FILES = {
  "package.json": JSON.stringify({
    name: "lamp",
    version: "1.2.0",
    type: "module",
    files: ["lib"],
    bin: { lamp: "lib/cli.js" },
    exports: { "./glow": { default: "./lib/glow.js" } },
    scripts: {
      release: "node scripts/release.ts",
      "pack:small": "mkdir build/packages",
      manual: "mkdir build/manual",
      test: "sh test/run",
    },
  }),
  "package-lock.json": '{ "version": "1.2.0" }',
  "CHANGELOG.md": "# Changelog\n\n## [1.2.0]\n",
  ".gitignore": "node_modules\nbuild\n*.log\n",
  "lib/cli.js": 'console.log("1.2.0");',
  "lib/glow.js": "",
  "test/run": 'echo "$* $CI" >> tests.log; test ! -e "stop$1.log"',
};
const folder = scratchFolder();
let count = 0;

function release(files = {}, afterCommit = "") {
  const cwd = join(folder, String(count++));
  const shell = (line: string) => execFileSync("sh", ["-ec", line], { cwd, encoding: "utf8" });
  for (const [path, text] of Object.entries({ ...FILES, ...files })) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  cpSync(join(ROOT, "scripts"), join(cwd, "scripts"), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(cwd, "node_modules"));
  shell("git init -q; git config user.name test; git config user.email test@example.com");
  shell(`git config commit.gpgsign false; git add -A; git commit -qm first; ${afterCommit}`);
  const again = () => spawnSync("npm", ["run", "release", "--offline"], { cwd, encoding: "utf8" });
  return { ...again(), again, shell, packed: join(cwd, "build/release") };
}

test("a release continues where it has stopped, and then has its tarball, its checksums and the manual", () => {
  const { again, shell, packed, ...first } = release({ "stop--release.log": "" });
  expect([first.status, existsSync(packed)]).toEqual([1, false]);
  shell("rm stop--release.log");
  const { status, stdout, stderr } = again();
  expect(status, stderr).toBe(0);
  expect(stderr.match(/^— npm .*/gm)).toEqual(["— npm test -- --release --continue"]);
  expect(shell("cat tests.log")).toBe(`--all --continue true\n${"--release --continue true\n".repeat(2)}`);
  expect(readdirSync(packed).sort()).toEqual(["SHA256SUMS", "lamp-1.2.0.tgz", "manual"]);
  expect(shell("cd build/release; sha256sum --check SHA256SUMS")).toBe("lamp-1.2.0.tgz: OK\n");
  expect(stdout).toContain("npm publish ./build/release/lamp-1.2.0.tgz");
  expect(stdout).toContain(`git tag v1.2.0 ${shell("git rev-parse HEAD")}`);
});

test.runIf(IS_HUNT)("another commit begins from the start", () => {
  const { again, shell } = release({ "stop--release.log": "" });
  shell("rm stop--release.log; git commit -qm next --allow-empty");
  const { status, stderr } = again();
  expect(status, stderr).toBe(0);
  expect(stderr).not.toContain("already");
});

test.runIf(IS_HUNT).each([
  ["an edit", {}, "echo >> test/run", "M test/run"],
  ["an ignored file in the package", { "lib/secrets.log": "" }, "", "lib/secrets.log"],
  ["an old lockfile", { "package-lock.json": "{}" }, "", "package-lock.json does not have"],
  ["an open changelog", { "CHANGELOG.md": "## Unreleased\n## [1.2.0]" }, "", 'begins with "## Unreleased"'],
  ["a used version", {}, "git tag v1.2.0; git commit -qm next --allow-empty", "Raise the version"],
  ["an undeclared dependency", { "lib/glow.js": 'import "mqtt";' }, "", "Cannot find package 'mqtt'"],
  ["a failing test", { "test/run": "exit 1" }, "", "`npm test -- --all --continue` failed"],
  ["an edit during the tests", { "test/run": "echo >> lib/glow.js" }, "", "M lib/glow.js"],
])("%s stops the release", (_, files, afterCommit, message) => {
  const { status, stderr, packed } = release(files, afterCommit);
  expect(stderr).toContain(message);
  expect([status, existsSync(packed)]).toEqual([1, false]);
});
