/** A command of ours that goes on, and what it has said on either output. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished } from "vitest";
import { MAIN, ROOT } from "./processes.ts";
import { V8_FLAGS } from "./v8-flags.ts";

export function watchedCommand(args: readonly string[], cwd = ROOT, flags: readonly string[] = V8_FLAGS) {
  const child = spawn(process.execPath, [...flags, MAIN, ...args], {
    cwd,
    env: { ...process.env, NO_COLOR: "1" },
  });
  const closed = once(child, "close");
  // The CPU time of a process counts for the test that sees it end.
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  let said = "";
  for (const output of [child.stdout, child.stderr])
    output.on("data", (chunk) => {
      said += chunk;
    });
  return {
    said: () => said,
    says: (text: string) => expect.poll(() => said, { timeout: 90_000 }).toContain(text),
    type: (line: string) => child.stdin.write(`${line}\n`),
    ended: async (): Promise<number> => (await closed)[0],
    /** Ctrl-C; gives the exit code. */
    interrupt: async (): Promise<number> => {
      child.kill("SIGINT");
      return (await closed)[0];
    },
  };
}
