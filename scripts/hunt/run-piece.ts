/**
 * Runs one piece of the hunt as a process that can be stopped at any moment. A stopped test cannot clean up
 * after itself, so its servers and temporary files are removed here.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, closeSync, globSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../run-steps.ts";
import type { Invocation } from "./work.ts";

export interface PieceOptions {
  /** The output goes into this file, or without it to the terminal. */
  readonly logPath?: string | undefined;
  readonly stop: AbortSignal;
}

/** Returns the exit status, or "stopped". */
export async function runPiece(
  { args, env }: Invocation,
  options: PieceOptions,
): Promise<number | "stopped"> {
  const folder = mkdtempSync(join(tmpdir(), "hunt-"));
  // Some servers run as another user.
  chmodSync(folder, 0o1777);
  const output = options.logPath === undefined ? "inherit" : openSync(options.logPath, "w");
  const child = spawn(process.execPath, args, {
    cwd: ROOT,
    env: { ...process.env, ...env, TMPDIR: folder, ...(output !== "inherit" && { NO_COLOR: "1" }) },
    stdio: ["ignore", output, output],
    detached: true,
  });
  const killAll = (): void => {
    for (const pid of [...(child.pid ? [-child.pid] : []), ...processesUsing(folder)]) kill(pid);
    child.kill("SIGKILL");
  };
  options.stop.addEventListener("abort", killAll);
  const [status] = (await once(child, "exit")) as [number | null];
  options.stop.removeEventListener("abort", killAll);
  killAll();
  if (output !== "inherit") closeSync(output);
  const isStopped = status === null && options.stop.aborted;
  // A failed test may have left its evidence there.
  if (status === 0 || isStopped) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  return isStopped ? "stopped" : (status ?? 1);
}

/** Finds the piece's descendants on Linux, also those that left its process group, by the TMPDIR that they inherit. */
function processesUsing(folder: string): readonly number[] {
  return globSync("/proc/[0-9]*").flatMap((path) => {
    try {
      const isOurs = readFileSync(`${path}/environ`, "latin1").split("\0").includes(`TMPDIR=${folder}`);
      return isOurs ? [Number(path.slice("/proc/".length))] : [];
    } catch {
      // The process has ended, or belongs to another user.
      return [];
    }
  });
}

function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // It has ended already.
  }
}
