// @needs script
/** SIGHUP asks for a reload; with the terminal that a process was begun in gone, it is the end. */
import { spawn } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ended, ROOT } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

test("a terminal that closes is told from a request to reload", async () => {
  const log = join(tmpdir(), `tardigrade-hangup-${process.pid}`);
  const program = `
    import { appendFileSync } from "node:fs";
    import { listenForHangups } from "${ROOT}/host/server/process/hangup.ts";
    const say = (text) => appendFileSync("${log}", text + "\\n");
    const hangups = listenForHangups();
    hangups.reload = () => say("reload");
    hangups.terminalClosed.then(() => { say("closed"); process.exit(); });
    setTimeout(() => process.exit(), 20_000);
    say(String(process.pid));
  `;
  const said = (): string[] => {
    try {
      return readFileSync(log, "utf8").split("\n").slice(0, -1);
    } catch {
      return [];
    }
  };
  // script(1) gives a command a terminal of its own.
  const command = `exec "${process.execPath}" --input-type=module -e "$PROGRAM"`;
  const terminal = spawn("script", ["-qc", command, "/dev/null"], {
    env: { ...process.env, PROGRAM: program, SHELL: "/bin/sh" },
    stdio: ["pipe", "ignore", "inherit"],
  });
  try {
    await until("the program runs", () => said().length === 1);
    const pid = Number(said()[0]);
    // 0 would be this test's own process group.
    expect(pid).toBeGreaterThan(0);
    process.kill(pid, "SIGHUP");
    await until("it was asked to reload", () => said().length === 2);
    terminal.kill("SIGKILL");
    await ended(terminal);
    await until("it has noticed", () => said().length === 3);
    expect(said().slice(1)).toEqual(["reload", "closed"]);
  } finally {
    terminal.kill("SIGKILL");
    rmSync(log, { force: true });
  }
});
