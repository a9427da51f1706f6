/** Runs programs with the Node.js of another operating system or processor. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../until.ts";

export interface Environment {
  /** The command that starts its Node.js. */
  readonly node: readonly [string, ...string[]];
  /** Its programs get these environment variables and no others. TMPDIR also receives their output. */
  readonly variables: Readonly<Record<string, string>> & { readonly TMPDIR: string };
  /** The user's folder, as Linux names it. The package is installed in its subfolder `installed`. */
  readonly home: string;
  /** The installed dist/cli.js, as that system names it. */
  readonly cli: string;
  /** The file npm-cli.js, as that system names it. */
  readonly npm?: string;
  /** These commands run before and after each scenario, in its namespaces. */
  readonly boot?: readonly [string, ...string[]];
  readonly shutdown?: readonly [string, ...string[]];
}

export interface Program {
  readonly exited: Promise<number | null>;
  stdout(): string;
  /** Returns both outputs so far. */
  output(): string;
  /** Rejects if the program ends first. */
  prints(text: string): Promise<void>;
  /** Wine turns SIGINT into Ctrl-C. Resolves with the exit code. */
  stop(signal: "SIGINT" | "SIGKILL"): Promise<number | null>;
}

/** Emulation is slow, and the machine may be busy. */
export const PATIENCE = { limitMs: 600_000 };
export const ENVIRONMENT_VARIABLE = "TARDIGRADE_TESTS_ENVIRONMENT";

export function givenEnvironment(): Environment {
  return JSON.parse(process.env[ENVIRONMENT_VARIABLE] ?? "");
}

export function startNode({ node, variables }: Environment, cwd: string, args: readonly string[]): Program {
  // Under Wine, Node.js cannot use a pipe of Linux as its output.
  const base = join(variables.TMPDIR, randomUUID());
  const files = [openSync(`${base}.out`, "a"), openSync(`${base}.err`, "a")];
  const child = spawn(node[0], [...node.slice(1), ...args], {
    cwd,
    env: variables,
    stdio: ["ignore", ...files],
  });
  for (const file of files) closeSync(file);
  const exited = new Promise<number | null>((resolve, reject) =>
    child.once("exit", resolve).once("error", reject),
  );
  const stdout = (): string => readFileSync(`${base}.out`, "utf8");
  const output = (): string => stdout() + readFileSync(`${base}.err`, "utf8");
  return {
    exited,
    stdout,
    output,
    prints: async (text) => {
      const isOver = () => output().includes(text) || (child.exitCode ?? child.signalCode) !== null;
      await until(text, isOver, PATIENCE).catch(() => undefined);
      assert.ok(output().includes(text), `${args.join(" ")} did not print "${text}":\n${output()}`);
    },
    stop: (signal) => {
      child.kill(signal);
      return exited;
    },
  };
}

/** Returns the standard output of a program that must succeed. */
export async function runNode(on: Environment, cwd: string, args: readonly string[]): Promise<string> {
  const program = startNode(on, cwd, args);
  assert.equal(await program.exited, 0, `${args.join(" ")} failed:\n${program.output()}`);
  return program.stdout();
}

/** `line` has the arguments of `tardi`, separated by spaces. */
export function startTardi(on: Environment, cwd: string, line: string): Program {
  return startNode(on, cwd, [on.cli, ...line.split(" ")]);
}

export function tardi(on: Environment, cwd: string, line: string): Promise<string> {
  return runNode(on, cwd, [on.cli, ...line.split(" ")]);
}

export interface Trial {
  readonly other: Environment;
  /** The system that runs the tests, for comparisons. */
  readonly linux: Environment;
  /** An empty folder in the user's home, from which `tardigrade` cannot be imported. */
  readonly cwd: string;
}
