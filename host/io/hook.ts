/** Runs a user's program: without a shell, and without the gateway's environment, which has its secrets. */
import { spawn } from "node:child_process";

const SAID_CHARS_MAX = 500;

/** Rejects unless it ends with 0. The signal kills it and, except on Windows, all that it has started. */
export function runHook([program = "", ...args]: readonly string[], signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const isWindows = process.platform === "win32";
    if (isWindows && /\.(bat|cmd)$/i.test(program))
      throw new Error(`Windows runs ${program} only through its shell. Begin the command with "cmd", "/c".`);
    // The shells of Windows need PATHEXT to find programs.
    const { PATH, PATHEXT } = process.env;
    const child = spawn(program, args, {
      env: { PATH, PATHEXT },
      stdio: ["ignore", "ignore", "pipe"],
      // On Windows it would get no group that can be killed, and would lose the console that shells need.
      detached: !isWindows,
      windowsHide: true,
    });
    let said = "";
    const kill = (): void => {
      said += " (it took too long)";
      child.stderr.destroy();
      try {
        if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
      } catch {
        // No process groups here, or it runs as another user: nobody waits for it.
        child.kill("SIGKILL");
        reject(new Error(`${program} took too long.`));
      }
    };
    signal.addEventListener("abort", kill);
    child.stderr.on("data", (chunk: Buffer) => {
      said = `${said}${chunk}`.slice(-SAID_CHARS_MAX);
    });
    child.on("error", reject);
    // What it has left in the background may keep the pipe open.
    child.once("exit", (code) => code === 0 && child.stderr.destroy());
    child.once("close", (code, killed) => {
      signal.removeEventListener("abort", kill);
      if (code === 0) resolve();
      else reject(new Error(`${program} ended with ${code ?? killed}: ${said.trim()}`));
    });
  });
}
