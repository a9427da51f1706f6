/**
 * Follows pages in order as a reader does, in an empty home folder, and prints the transcript. Its first argument is the
 * node_modules folder in which the tarball is installed. Tutorials use the default ports and plug boards in, so this
 * program needs the namespaces of `withOwnSocket()`.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ended } from "../processes.ts";
import { until } from "../until.ts";
import { V8_FLAGS } from "../v8-flags.ts";
import { matchShown } from "./shown-output.ts";
import { readSteps, type Step, type Typed } from "./steps.ts";

/** A wait ends here only if something hangs. */
const WAIT = { limitMs: 100_000 };
/** Each attempt starts a process, so repeating a command without a pause would keep a core busy. */
const REPEAT_PAUSE_MS = 1500;

/** What a shell keeps from one command to the next. */
type Shell = Record<string, string>;
interface Started {
  readonly child: ChildProcess;
  printed: string;
}

const scratch = mkdtempSync(join(tmpdir(), "tardigrade-tutorial-"));
const home = join(scratch, "home");
const [installed = "", ...paths] = process.argv.slice(2);
const pages = paths.map(readPage);
const text = pages.join("\n");
/** The folder in which the reader installs the package. It gets links to the installed one instead. */
const project =
  /^mkdir ~\/(\w+) .*\nnpm init -y\nnpm install /m.exec(text)?.[1] ??
  /^\$ cd (\w+)\n[^`]*```\n\nRun `npm install` there/m.exec(text)?.[1];
const running = new Map<string, Started>();
const copied = new Map<string, string>();
let unplug = async (): Promise<void> => {};

/** With `PAGE#HEADING`, the reader begins at that heading. */
function readPage(named: string): string {
  const [, path = named, heading] = /^(.+\.md)#(.+)$/.exec(named) ?? [];
  const page = readFileSync(path, "utf8");
  return heading === undefined ? page : page.slice(page.indexOf(`## ${heading}\n`));
}

function openShell(): Shell {
  const PATH = [scratch, dirname(process.execPath), process.env.PATH].join(":");
  const TARDIGRADE_CACHE =
    process.env.TARDIGRADE_CACHE ?? join(process.env.HOME ?? home, ".cache/tardigrade");
  // These make each of the many short commands start with less CPU time.
  const tuning = Object.entries(process.env).filter(([name]) =>
    /^(NODE_COMPILE_CACHE|GLIBC_TUNABLES)$/.test(name),
  );
  return {
    ...(Object.fromEntries(tuning) as Shell),
    PATH,
    TARDIGRADE_CACHE,
    HOME: home,
    PWD: home,
    NO_COLOR: "1",
  };
}

function start(shell: Shell, line: string): Started {
  const pasted = line.replaceAll(/[^\s="]+…/g, (word) => copied.get(word) ?? word);
  const child = spawn("bash", ["-c", `exec 2>&1\n${pasted}`], {
    cwd: shell.PWD,
    env: shell,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const started = { child, printed: "" };
  child.stdout?.on("data", (chunk: Buffer) => {
    started.printed += chunk.toString();
  });
  return started;
}

function isAsShown({ shown }: Typed, printed: string): boolean {
  const words = matchShown(shown, printed);
  for (const [short, full] of words ?? []) copied.set(short, full);
  return words !== undefined;
}

async function run(shell: Shell, typed: Typed, kind: "run" | "repeat" | "fails"): Promise<void> {
  const variables = join(scratch, "variables");
  let printed = "";
  const attempt = async (): Promise<boolean> => {
    const started = start(shell, `${typed.line}\ncode=$?; env -0 > ${variables}; exit $code`);
    await ended(started.child);
    printed = started.printed;
    return (started.child.exitCode !== 0) === (kind === "fails") && isAsShown(typed, printed);
  };
  const attemptAndPause = async (): Promise<boolean> => (await attempt()) || sleep(REPEAT_PAUSE_MS, false);
  try {
    if (kind === "repeat") await until(`the shown output of ${typed.line}`, attemptAndPause, WAIT);
    else if (!(await attempt())) throw new Error(`Output or exit code is not as shown: ${typed.line}`);
  } finally {
    process.stdout.write(`$ ${typed.line}\n${printed}`);
  }
  for (const [, name = "", value = ""] of readFileSync(variables, "utf8").matchAll(/(\w+)=([^\0]*)\0/g))
    shell[name] = value;
}

async function keepRunning(terminal: string, commands: readonly Typed[]): Promise<void> {
  const shell = openShell();
  const last = commands.at(-1) as Typed;
  for (const typed of commands.slice(0, -1)) await run(shell, typed, "run");
  const started = start(shell, `exec ${last.line}`);
  running.set(terminal, started);
  const isReady = (): boolean => {
    if (started.child.exitCode !== null) throw new Error(`It has exited: ${last.line}`);
    return isAsShown(last, started.printed);
  };
  try {
    await until(`the shown output of ${last.line}`, isReady, WAIT);
  } finally {
    process.stdout.write(`$ ${last.line}\n${started.printed}`);
  }
}

async function end(terminal: string, signal: NodeJS.Signals): Promise<void> {
  const started = running.get(terminal);
  if (started === undefined) throw new Error(`Nothing runs in the terminal "${terminal}".`);
  running.delete(terminal);
  started.child.kill(signal);
  await ended(started.child);
  process.stdout.write(`# The terminal ${terminal} showed:\n${started.printed}`);
}

async function follow(steps: readonly Step[]): Promise<void> {
  const shell = openShell();
  for (const step of steps) {
    if ("file" in step)
      writeFileSync(join(shell.PWD ?? home, step.file), step.text, {
        flag: step.kind === "append" ? "a" : "w",
      });
    else if (step.kind === "plug") unplug = await (await import("./boards.ts")).plugIn(step.board, scratch);
    else if (step.kind === "start") await keepRunning(step.terminal, step.commands);
    else if ("terminal" in step) await end(step.terminal, step.kind === "stop" ? "SIGINT" : "SIGKILL");
    else for (const typed of step.commands) await run(shell, typed, step.kind);
  }
}

try {
  execFileSync("ip", ["link", "set", "lo", "up"]);
  mkdirSync(home);
  if (project !== undefined) {
    const modules = join(home, project, "node_modules");
    mkdirSync(modules, { recursive: true });
    for (const name of ["tardigrade", "mqtt"]) symlinkSync(join(installed, name), join(modules, name));
  }
  const tardi = `#!/bin/sh
case "$1" in build|release|run|test) flags="${V8_FLAGS.join(" ")}";; esac
exec "${process.execPath}" $flags "${join(installed, ".bin/tardi")}" "$@"
`;
  writeFileSync(join(scratch, "tardi"), tardi, { mode: 0o755 });
  const npm = `#!/bin/sh\nexec "${process.execPath}" "${join(import.meta.dirname, "offline-npm.ts")}" "$@"\n`;
  writeFileSync(join(scratch, "npm"), npm, { mode: 0o755 });
  await follow(pages.flatMap(readSteps));
} finally {
  for (const terminal of [...running.keys()]) await end(terminal, "SIGKILL");
  await unplug();
  rmSync(scratch, { recursive: true, force: true });
}
