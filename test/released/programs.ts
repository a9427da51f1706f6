/** Builds an earlier version from the repository's history, with the dependencies that it had. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { ROOT, run } from "../support/processes.ts";

const folders: string[] = [];
const programs = new Map<string, Promise<string>>();

export async function removePrograms(): Promise<void> {
  programs.clear();
  for (const folder of folders.splice(0)) await rm(folder, { recursive: true, force: true });
}

/** Returns the commit's command line program. It builds each commit once. */
export function programOf(commit: string): Promise<string> {
  return programs.getOrInsertComputed(commit, build);
}

async function build(commit: string): Promise<string> {
  const { code } = await run("git", ["cat-file", "-e", commit], { cwd: ROOT });
  if (code !== 0) throw new Error(`This clone lacks the commit ${commit}. Run: git fetch --unshallow`);
  const folder = await mkdtemp(join(tmpdir(), "tardi-released-"));
  folders.push(folder);
  await must("git", ["clone", "--quiet", "--shared", "--no-checkout", ROOT, "."], folder);
  await must("git", ["checkout", "--quiet", commit], folder);
  await must("npm", ["run", "build"], folder);
  return join(folder, "dist/cli.js");
}

async function must(command: string, args: readonly string[], cwd: string): Promise<void> {
  const { code, stderr } = await run(command, args, { cwd });
  expect([command, code, code === 0 ? "" : stderr]).toEqual([command, 0, ""]);
}
