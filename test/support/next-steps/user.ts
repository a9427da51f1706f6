/** A user who pastes printed commands into a POSIX shell. Their processes end with the test. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import { TIMEOUT_MS } from "../timeout.ts";
import { until } from "../until.ts";
import { stepsIn } from "./find-steps.ts";

export interface Changes {
  /** The values of placeholders, such as FOLDER. */
  readonly fill?: Readonly<Record<string, string>>;
  /** Options that only a test needs, such as free ports or a time limit. */
  readonly add?: string;
}

export interface Printed {
  readonly text: string;
  readonly steps: readonly string[];
}

export class User {
  /** The steps that `tardi` has suggested, and the lines that have worked. */
  readonly suggested = new Set<string>();
  readonly followed = new Set<string>();
  readonly env: NodeJS.ProcessEnv;
  cwd = "";

  constructor(folder: string, env: NodeJS.ProcessEnv) {
    this.env = env;
    this.enter(folder);
  }

  enter(folder: string): void {
    mkdirSync(folder, { recursive: true });
    this.cwd = folder;
  }

  /** Runs a line, which must succeed. */
  async run(line: string | undefined, changes: Changes = {}): Promise<Printed> {
    const shell = this.#spawn(line, changes);
    const [code] = await shell.closed;
    expect(code, `${line}\n${shell.text()}`).toBe(0);
    return shell.record();
  }

  /** Starts a line that keeps running, and waits until it prints `ready`. */
  async start(
    line: string | undefined,
    ready: string,
    changes: Changes = {},
  ): Promise<Printed & { stop(): Promise<void> }> {
    // Without exec, a killed gateway would keep its lock until the system has reaped the orphan.
    const { text, hasEnded, record, stop } = this.#spawn(line, changes, "exec ");
    await until(`${line} prints ${ready}`, () => text().includes(ready) || hasEnded(), {
      limitMs: TIMEOUT_MS,
    });
    expect(text(), line).toContain(ready);
    return { ...record(), stop };
  }

  #spawn(line: string | undefined, { fill = {}, add = "" }: Changes, prefix = "") {
    if (line === undefined) throw new Error("A step that the test expects was not printed.");
    const typed = `${line.replace(/\w+/g, (word) => fill[word] ?? word)} ${add}`;
    // The shell gets a process group, so that its children can be ended with it.
    const child = spawn("/bin/sh", ["-c", prefix + typed], { cwd: this.cwd, env: this.env, detached: true });
    let text = "";
    let hasEnded = false;
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (text += chunk));
    const closed = once(child, "close").finally(() => (hasEnded = true));
    const stop = async (): Promise<void> => {
      try {
        if (!hasEnded && child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
      } catch {
        // The group has just ended by itself.
      }
      await closed;
    };
    onTestFinished(stop);
    const record = (): Printed => {
      // npm's messages, the help and a server's log name commands that are not next steps.
      const steps = /^npm |--help$/.test(line)
        ? []
        : stepsIn(text.replace(/^(\{|npm (warn|notice)).*/gm, ""));
      for (const step of steps) this.suggested.add(step);
      this.followed.add(line);
      return { text, steps };
    };
    return { closed, stop, record, text: () => text, hasEnded: () => hasEnded };
  }
}
