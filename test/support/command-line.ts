/** The command line inside the test's own process, which costs far less than a process for each. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, expect, vi } from "vitest";
import { buildProgram } from "../../host/cli/main.ts";
import { printError } from "../../host/terminal/output.ts";
import type { Ran } from "./processes.ts";

/** Returns what `work` writes to both streams. */
export async function outputOf(work: () => unknown): Promise<string> {
  let text = "";
  const write = (chunk: unknown): boolean => {
    text += String(chunk);
    return true;
  };
  using _stdout = vi.spyOn(process.stdout, "write").mockImplementation(write);
  using _stderr = vi.spyOn(process.stderr, "write").mockImplementation(write);
  await work();
  return stripVTControlCharacters(text);
}

/** Runs a line, whose words are split at spaces. After a failure, the output ends with `exit CODE`. */
export async function tardi(line: string): Promise<string> {
  let code = 0;
  const text = await outputOf(async () => {
    code = await exitCodeOf(line.trim().split(" "), false);
  });
  return code ? `${text}exit ${code}` : text;
}

/**
 * Runs a command in a folder, and returns what `run` of processes.ts would. The folder and the streams belong
 * to the whole process, so only one command may run at a time.
 */
export async function runInProcess(args: readonly string[], cwd = process.cwd()): Promise<Ran> {
  const written = { stdout: "", stderr: "" };
  const capture = (name: keyof typeof written) =>
    vi.spyOn(process[name], "write").mockImplementation((chunk) => {
      written[name] += stripVTControlCharacters(String(chunk));
      return true;
    });
  using _stdout = capture("stdout");
  using _stderr = capture("stderr");
  const home = process.cwd();
  process.chdir(cwd);
  // Some commands make all later files of their process private.
  const umask = process.umask(0o022);
  const code = await exitCodeOf(args, args.includes("--json")).finally(() => {
    process.chdir(home);
    process.umask(umask);
  });
  return { code, ...written };
}

async function exitCodeOf(args: readonly string[], hasJsonErrors: boolean): Promise<number> {
  await buildProgram((program) => program.exitOverride())
    .parseAsync(args, { from: "user" })
    .catch((error: unknown) => {
      if (!String(Object(error).code).startsWith("commander.")) printError(error, hasJsonErrors);
      process.exitCode = 1;
    });
  const code = Number(process.exitCode ?? 0);
  process.exitCode = undefined;
  return code;
}

export interface Dialogue {
  /** Expects the line to succeed with this output. Returns the pattern's first group. */
  prints(line: string, expected: string | RegExp): Promise<string>;
  fails(line: string, expected: string | RegExp): Promise<string>;
  /** Repeats the line until it prints that. */
  shows(line: string, expected: string | RegExp): Promise<void>;
}

/** `flags` are added to every line. */
export function dialogue(flags = ""): Dialogue {
  const check = (isFailure: boolean) => async (line: string, expected: string | RegExp) => {
    const text = await tardi(`${line} ${flags}`);
    const found = typeof expected === "string" ? (text.includes(expected) ? [] : null) : expected.exec(text);
    const isRight = found !== null && /exit \d+$/.test(text) === isFailure;
    expect
      .soft(isRight, `tardi ${line} should ${isFailure ? "fail with" : "print"} ${expected}:\n${text}`)
      .toBe(true);
    return found?.[1] ?? "";
  };
  const shows = (line: string, expected: string | RegExp) =>
    expect.poll(() => tardi(`${line} ${flags}`), { timeout: 60_000, interval: 250 }).toMatch(expected);
  return { prints: check(false), fails: check(true), shows };
}

/** Call it at the top level. The folder is removed after the file's tests. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-test-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}
