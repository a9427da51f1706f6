/** Builds earlier versions from the repository's history. */
import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { ROOT, run } from "../support/processes.ts";
import { V8_FLAGS } from "../support/v8-flags.ts";

const folders: string[] = [];

export async function removePrograms(): Promise<void> {
  for (const folder of folders.splice(0)) await rm(folder, { recursive: true, force: true });
}

async function must(command: string, args: readonly string[], cwd: string): Promise<void> {
  const { code, stderr } = await run(command, args, { cwd });
  expect([command, code, code === 0 ? "" : stderr]).toEqual([command, 0, ""]);
}

export async function lacks(commit: string): Promise<string | undefined> {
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
export async function programOf(commit: string): Promise<string> {
  const folder = await checkOut(commit);
  await must("npm", ["run", "build"], folder);
  return join(folder, "dist/cli.js");
}

/** Builds only what that commit's own tests run, and with this checkout's dependencies. */
export async function quickProgramOf(commit: string): Promise<string> {
  const folder = await checkOut(commit);
  await symlink(join(ROOT, "node_modules"), join(folder, "node_modules"));
  const build = 'import("./test/support/global-setup.ts").then((setup) => setup.default())';
  await must(process.execPath, [...V8_FLAGS, "--eval", build], folder);
  return join(folder, "build/programs/cli.js");
}
