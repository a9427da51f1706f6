/** Keeps what takes minutes to build in build/environments, until its inputs change. */
import { createHash } from "node:crypto";
import { existsSync, globSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { exclusively } from "../build-once.ts";
import { ROOT, run } from "../processes.ts";

const CACHE = join(ROOT, "build/environments");

/** Returns a folder that `fill` has filled. Folders that were built from other inputs are removed. */
export async function cached(
  name: string,
  inputs: readonly (string | Uint8Array)[],
  fill: (folder: string) => Promise<unknown>,
): Promise<string> {
  const hash = inputs.reduce((sum, input) => sum.update(input), createHash("sha256")).digest("hex");
  const folder = join(CACHE, `${name}.${hash.slice(0, 12)}`);
  await exclusively(name, async () => {
    if (!existsSync(folder)) await replace(name, folder, fill);
  });
  return folder;
}

async function replace(
  name: string,
  folder: string,
  fill: (folder: string) => Promise<unknown>,
): Promise<void> {
  mkdirSync(CACHE, { recursive: true });
  for (const old of globSync(join(CACHE, `${name}.*`))) rmSync(old, { recursive: true, force: true });
  const draft = mkdtempSync(join(CACHE, "draft-"));
  try {
    await fill(draft);
    renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Runs a program, and returns its standard output. If the program fails, the error has its output. */
export async function outputOf(command: string, args: readonly string[], cwd = ROOT): Promise<string> {
  const { code, stdout, stderr } = await run(command, args, { cwd });
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} ended with ${code}:\n${stdout}${stderr}`);
  return stdout;
}
