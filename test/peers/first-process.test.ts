// @needs namespaces
/** The command line as process 1 of a PID namespace, as it is in a container without an init program. */
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isolated } from "../support/namespaces.ts";
import { MAIN } from "../support/processes.ts";
import { until } from "../support/until.ts";

/** This module prints a line when a command begins to wait for its standard input. */
const REPORT_READING = `data:text/javascript,process.stdin.on("newListener", () => console.log("reading"))`;
const WAITING = [
  "--import",
  REPORT_READING,
  MAIN,
  ..."user add ana --role admin --password-stdin".split(" "),
];

async function exitCodeAfter(signal: string, args: readonly string[], line: string): Promise<number | null> {
  const cwd = mkdtempSync(join(tmpdir(), "tardigrade-first-"));
  const unshare = spawn("unshare", isolated([process.execPath, ...args]), { cwd });
  onTestFinished(() => {
    unshare.kill("SIGKILL");
    rmSync(cwd, { recursive: true, force: true });
  });
  let output = "";
  unshare.stdout.on("data", (chunk: Buffer) => {
    output += chunk;
  });
  await until(`it prints "${line}"`, () => output.includes(line), { limitMs: 90_000 });
  const children = readFileSync(`/proc/${unshare.pid}/task/${unshare.pid}/children`, "utf8");
  process.kill(Number.parseInt(children, 10), signal);
  await until("it has ended", () => unshare.exitCode !== null);
  return unshare.exitCode;
}

test.each([
  ["SIGINT", 130],
  ["SIGTERM", 143],
])("%s ends a command that has no handler for it", async (signal, code) => {
  expect(await exitCodeAfter(signal, WAITING, "reading")).toBe(code);
});

test("a gateway that is serving still shuts down gracefully", async () => {
  expect(await exitCodeAfter("SIGTERM", [MAIN, "gateway", "run", "--announce"], "ready")).toBe(0);
});
