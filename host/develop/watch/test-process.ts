/** Runs the user's own test command in a shell, and leaves none of its processes behind. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { delimiter, resolve } from "node:path";

/** Resolves with the exit code or the signal. `over` ends the command early. */
export async function runTestCommand(command: string, over: AbortSignal): Promise<number | NodeJS.Signals> {
  const isWindows = process.platform === "win32";
  const pathName = Object.keys(process.env).find((name) => isWindows && /^path$/i.test(name)) ?? "PATH";
  const child = spawn(command, {
    shell: true,
    // Without a terminal as its input, Vitest runs once and does not watch.
    stdio: ["ignore", "inherit", "inherit"],
    // A group of its own can be ended as a whole.
    detached: !isWindows,
    env: {
      ...process.env,
      [pathName]: [resolve("node_modules/.bin"), process.env[pathName] ?? []].flat().join(delimiter),
    },
  });
  const endAll = (): void => {
    if (child.pid === undefined) return;
    try {
      if (!isWindows) process.kill(-child.pid, "SIGKILL");
      else if (child.exitCode === null) spawnSync("taskkill", ["/pid", `${child.pid}`, "/t", "/f"]);
    } catch {
      // All have ended by themselves.
    }
  };
  over.addEventListener("abort", endAll);
  process.once("exit", endAll);
  try {
    const [code, signal] = await once(child, "exit");
    return signal ?? code;
  } finally {
    endAll();
    over.removeEventListener("abort", endAll);
    process.off("exit", endAll);
  }
}
