// @module-tag long
// @module-tag debian
/**
 * A site that runs earlier versions is upgraded one process after the other while its devices talk, and taken
 * back: nothing is lost and nothing comes twice. The versions are built from the repository's history.
 */
import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { expectCleanRun } from "../chaos/expect-clean-run.ts";
import { ROOT, run } from "../support/processes.ts";
import { IS_DEEP } from "../support/tier.ts";
import { V8_FLAGS } from "../support/v8-flags.ts";
import { FIRST_REPLICATING_COMMIT, RELEASED_COMMITS, releasedSince } from "./versions.ts";

const OPTIONS = { timeout: 600_000 };
const folders: string[] = [];
afterAll(() => Promise.all(folders.map((folder) => rm(folder, { recursive: true, force: true }))));

async function must(command: string, args: readonly string[], cwd: string): Promise<void> {
  const { code, stderr } = await run(command, args, { cwd });
  expect([command, code, code === 0 ? "" : stderr]).toEqual([command, 0, ""]);
}

async function lacks(commit: string): Promise<string | undefined> {
  const { code } = await run("git", ["cat-file", "-e", commit], { cwd: ROOT });
  return code === 0 ? undefined : `This clone lacks the commit ${commit}. Run: git fetch --unshallow`;
}

async function checkOut(commit: string): Promise<string> {
  expect(await lacks(commit)).toBeUndefined();
  const folder = await mkdtemp(join(tmpdir(), "tardi-released-"));
  folders.push(folder);
  await must("git", ["clone", "--quiet", "--shared", "--no-checkout", ROOT, "."], folder);
  await must("git", ["checkout", "--quiet", commit], folder);
  return folder;
}

/** Builds a commit with its own dependencies, and returns its command line program. */
async function programOf(commit: string): Promise<string> {
  const folder = await checkOut(commit);
  await must("npm", ["run", "build"], folder);
  return join(folder, "dist/cli.js");
}

/** Builds only what that commit's own tests run, and with this checkout's dependencies. */
async function quickProgramOf(commit: string): Promise<string> {
  const folder = await checkOut(commit);
  await symlink(join(ROOT, "node_modules"), join(folder, "node_modules"));
  const build = 'import("./test/support/global-setup.ts").then((setup) => setup.default())';
  await must(process.execPath, [...V8_FLAGS, "--eval", build], folder);
  return join(folder, "build/programs/cli.js");
}

async function upgrade(from: string, how: readonly string[]): Promise<unknown> {
  const program = join(ROOT, "test/support/site/upgrade.ts");
  const args = [program, await programOf(from), join(ROOT, "build/programs/cli.js"), ...how];
  const { code, stdout, stderr } = await run(process.execPath, args);
  expect([code, stderr]).toEqual([0, ""]);
  return JSON.parse(stdout.trim().split("\n").at(-1) ?? "");
}

test("a small site of the last release is upgraded node by node", OPTIONS, async ({ skip }) => {
  const commit = Object.values(RELEASED_COMMITS).at(-1) ?? "";
  const reason = await lacks(commit);
  skip(reason !== undefined, reason);
  await expectCleanRun("upgrade-short", "--from", await quickProgramOf(commit));
});

describe.runIf(IS_DEEP)("a site under load", () => {
  const whole = { what: "in the end", lost: 0, forwardedTwice: 0 };
  test("of the first release is upgraded", OPTIONS, async () => {
    expect(await upgrade(RELEASED_COMMITS["0.1.0"], [])).toMatchObject(whole);
  });
  test("whose gateways copy each other's logs is upgraded, and taken back", OPTIONS, async () => {
    expect(await upgrade(FIRST_REPLICATING_COMMIT, ["copies", "back"])).toMatchObject(whole);
  });
  test.each(releasedSince("0.2.0"))("of %s is upgraded node by node", OPTIONS, async (version) => {
    await expectCleanRun("upgrade", "--from", await programOf(RELEASED_COMMITS[version]));
  });
});
