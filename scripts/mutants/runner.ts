/**
 * Runs test files in a copy of the repository, and ends those that hang.
 *
 * Its clock counts the seconds of an idle machine: while three times as many processes want to run as there are
 * cores, a second counts as a third. So a busy machine neither looks like a hang nor shortens the list of tests.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, closeSync, mkdtempSync, openSync, writeFileSync } from "node:fs";
import { availableParallelism, loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { ECONOMY } from "../testing/run-vitest.ts";
import type { TestFile } from "../testing/test-files.ts";
import type { Run } from "./trial.ts";
import type { Reply, Request } from "./vitest-process.ts";

const TICK_MS = 100;
const START_SECONDS_MAX = 120;

export class Runner {
  readonly #folder: string;
  readonly #tests: readonly TestFile[];
  #child: ChildProcess | undefined;

  constructor(folder: string, tests: readonly TestFile[]) {
    this.#folder = folder;
    this.#tests = tests;
  }

  async run(request: Request, secondsMax: number): Promise<Run> {
    const child = this.#child ?? (await this.#start());
    child.send(request);
    const run = await replyOf(child, secondsMax);
    if (run.outcome === "hung" || !child.connected) await this.close();
    return run;
  }

  async close(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (!child?.connected) return;
    child.disconnect();
    await once(child, "exit");
  }

  async #start(): Promise<ChildProcess> {
    const scratch = mkdtempSync(join(tmpdir(), "mutants-"));
    // PostgreSQL runs as another user, who must be able to enter the tests' temporary folders.
    chmodSync(scratch, 0o755);
    const filesPath = join(scratch, "files.json");
    writeFileSync(filesPath, JSON.stringify(this.#tests));
    const logPath = join(this.#folder, "build/vitest.log");
    const log = openSync(logPath, "w");
    // The hunt's variables would give the tests their long form.
    const inherited = Object.entries(process.env).filter(([name]) => !/^TARDIGRADE_/.test(name));
    const program = [process.execPath, join(import.meta.dirname, "vitest-process.ts"), scratch];
    const [command = "", ...args] = [...isolation(), ...program];
    const child = spawn(command, args, {
      cwd: this.#folder,
      detached: true,
      stdio: ["ignore", log, log, "ipc"],
      env: {
        ...Object.fromEntries(inherited),
        ...ECONOMY,
        TMPDIR: scratch,
        XDG_DATA_HOME: join(this.#folder, "build"),
        TARDIGRADE_FILES: filesPath,
        TARDIGRADE_TESTS_BUILT: "1",
      },
    });
    closeSync(log);
    this.#child = child;
    const { outcome } = await replyOf(child, START_SECONDS_MAX);
    if (outcome !== "passed") throw new Error(`Vitest did not start. Its output is in ${logPath}.`);
    return child;
  }
}

/**
 * A mutant may remove the guard that keeps a server on loopback. So the tests get a network with only loopback,
 * where the system allows that. Returns the words to put before a command, which keeps its process id and user.
 */
function isolation(): readonly string[] {
  const asUser = process.getuid?.() === 0 ? [] : ["--map-current-user", "--keep-caps"];
  const args = [...asUser, "--net", "sh", "-c", 'PATH=$PATH:/usr/sbin ip link set lo up && exec "$0" "$@"'];
  if (spawnSync("unshare", [...args, "true"]).status === 0) return ["unshare", ...args];
  console.log("No network namespace can be created here, so the mutants run in this machine's network.");
  return [];
}

function replyOf(child: ChildProcess, secondsMax: number): Promise<Run> {
  return new Promise((resolve) => {
    let seconds = 0;
    const finish = (outcome: Run["outcome"], reason: string): void => {
      clearInterval(timer);
      child.off("message", onReply).off("exit", onExit);
      resolve({ outcome, seconds, reason });
    };
    const onReply = ({ failure }: Reply) =>
      finish(failure === undefined ? "passed" : "failed", failure ?? "");
    const onExit = () => finish("failed", "Vitest ended.");
    const timer = setInterval(() => {
      const [load = 0] = loadavg();
      seconds += TICK_MS / 1000 / Math.max(1, load / availableParallelism());
      if (seconds > secondsMax) finish("hung", "It did not end.");
    }, TICK_MS);
    child.on("message", onReply).on("exit", onExit);
  });
}
