/** The command line and other programs as processes of a test: each is ended by the test that began it. */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/**
 * The command line as it is published.
 * TARDIGRADE_TESTS_CLI names another, such as that of an installed package.
 */
export const MAIN = process.env.TARDIGRADE_TESTS_CLI ?? join(ROOT, "build/programs/cli.js");

export interface Ran {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs to its end. `whenOut` sees the output so far and may stop it. */
export function run(
  command: string,
  args: readonly string[],
  options: {
    readonly cwd?: string;
    readonly signal?: AbortSignal;
    readonly whenOut?: (text: string, stop: () => void) => void;
  } = {},
): Promise<Ran> {
  const child = spawn(command, args, {
    cwd: options.cwd,
    signal: options.signal,
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, NO_COLOR: "1" },
  });
  let stdout = "";
  let stderr = "";
  child.stdout.on("data", (chunk: Buffer) => {
    stdout += chunk.toString();
    options.whenOut?.(stdout, () => child.kill("SIGTERM"));
  });
  child.stderr.on("data", (chunk: Buffer) => {
    stderr += chunk.toString();
  });
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, stdout, stderr }));
  });
}

/** A command of ours that goes on until ended; resolves when its output matches. */
export async function running(
  args: readonly string[],
  ready: RegExp,
  cwd: string,
  env = process.env,
): Promise<ChildProcess> {
  const child = spawn(process.execPath, [MAIN, ...args], { cwd, env, stdio: ["pipe", "pipe", "inherit"] });
  await new Promise<void>((resolve, reject) => {
    let text = "";
    child.stdout?.on("data", (chunk: Buffer) => {
      text += chunk.toString();
      if (ready.test(text)) resolve();
    });
    child.once("close", (code) => reject(new Error(`${args.join(" ")} ended with ${code}: ${text}`)));
  });
  return child;
}

export function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => child.once("close", () => resolve()));
}
