/**
 * What the commands write: results to standard output (a table, or JSON with --json), everything else to
 * standard error. A terminal gets colours and a line that rewrites itself; a pipe gets plain lines.
 * Control characters in what is written are escaped, so every command should write through this file.
 */
import { isTardigradeError } from "../../protocols/error.ts";
import type { ErrorJson } from "../../protocols/error-json.ts";
import { escapeControls } from "../observe/terminal-text.ts";

const ESC = "\u001b[";
/** The colours below, and their end. No other escape sequence is let through. */
const COLOURS = new RegExp(`(${ESC.replace("[", "\\[")}(?:[012]|3[123])m)`);
const hasColours = () => (process.stderr.isTTY || process.stdout.isTTY) && !process.env.NO_COLOR;
const colour = (code: number) => (text: string) => (hasColours() ? `${ESC}${code}m${text}${ESC}0m` : text);

/** Escapes control characters. Our own colours are kept for a terminal, and dropped for a pipe or file. */
function safe(text: string, { isTTY }: { readonly isTTY?: boolean } = { isTTY: true }): string {
  if (!hasColours()) return escapeControls(text);
  return text
    .split(COLOURS)
    .map((part, at) => (at % 2 === 0 ? escapeControls(part) : isTTY ? part : ""))
    .join("");
}
const toStdout = (text: string) => process.stdout.write(safe(text, process.stdout));
const toStderr = (text: string) => process.stderr.write(safe(text, process.stderr));

/** Writes over the terminal's current line of standard error. */
export function rewriteLine(text: string): void {
  process.stderr.write(`\r${ESC}2K${safe(text)}`);
}

/** Clears the terminal, and prints from its top. */
export function printScreen(text: string): void {
  process.stdout.write(`${ESC}H${ESC}J${safe(text)}\n`);
}

/** Prints a stored value. A program that reads it from a pipe gets it unchanged. */
export function printValue(text: string): void {
  process.stdout.write(`${process.stdout.isTTY ? escapeControls(text) : text}\n`);
}

export const red = colour(31);
export const green = colour(32);
export const yellow = colour(33);
export const dim = colour(2);
export const bold = colour(1);

/**
 * Shows a line on standard error that says what takes time; `done` closes it. Set `isLogging` if log lines
 * are written meanwhile. The line is then ended at once, so that no log line is appended to it.
 */
export function progress(
  text: string,
  { isLogging = false } = {},
): {
  update(detail: string): void;
  done(detail?: string): void;
  /** Instead of done(), where what follows says it all. */
  clear(): void;
} {
  const tty = process.stderr.isTTY;
  const draw = (detail: string) => rewriteLine(`${text}${detail ? ` ${dim(detail)}` : ""}`);
  if (tty && !isLogging) draw("");
  else toStderr(`${text}\n`);
  return {
    update(detail) {
      if (tty) draw(detail);
    },
    done(detail = "") {
      if (tty) rewriteLine(`${green("✓")} ${text}${detail ? `: ${dim(detail)}` : ""}\n`);
      else if (detail) toStderr(`${text}: ${detail}\n`);
    },
    clear() {
      if (tty) rewriteLine("");
    },
  };
}

/** Returns the count with its noun: `1 row`, `2 rows`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

export function note(text: string): void {
  toStderr(`${text}\n`);
}

export function print(text: string): void {
  toStdout(`${text}\n`);
}

export function printJson(value: unknown): void {
  toStdout(`${JSON.stringify(value, (_, item) => (typeof item === "bigint" ? item.toString() : item), 2)}\n`);
}

/** Columns as wide as their content; numbers right-aligned. */
export function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const text = rows.map((row) => row.map((cell) => safe(String(cell).replace(/[\t\r\n]+/g, " "))));
  const widths = head.map((name, column) =>
    Math.max(name.length, ...text.map((row) => visible(row[column] ?? "").length)),
  );
  const numeric = head.map(
    (_, column) => rows.length > 0 && rows.every((row) => typeof row[column] === "number"),
  );
  const line = (cells: readonly string[]) =>
    cells
      .map((cell, column) => {
        const fill = " ".repeat(Math.max(0, (widths[column] ?? 0) - visible(cell).length));
        return numeric[column] ? fill + cell : cell + fill;
      })
      .join("  ")
      .trimEnd();
  return [dim(line(head)), ...text.map(line)].join("\n");
}

function visible(text: string): string {
  return text.replaceAll(new RegExp(`${ESC.replace("[", "\\[")}\\d+m`, "g"), "");
}

/** Returns a local time such as "14:20", with its date unless that is today's. */
export function clockTime(ms: number, nowMs: number): string {
  const text = new Date(ms).toLocaleString("sv-SE").slice(0, -3);
  return text.replace(`${new Date(nowMs).toLocaleDateString("sv-SE")} `, "");
}

/** "3 s", "4 min", "2 h", "5 d". */
export function age(ms: number): string {
  if (ms < 60_000) return `${Math.max(0, Math.round(ms / 1000))} s`;
  if (ms < 3_600_000) return `${Math.round(ms / 60_000)} min`;
  if (ms < 86_400_000) return `${Math.round(ms / 3_600_000)} h`;
  return `${Math.round(ms / 86_400_000)} d`;
}

/**
 * How a command ends that failed: the code, what happened, what to do, where, and why. Bugs keep their stack.
 */
export function printError(error: unknown, json: boolean): void {
  if (json) {
    const body = isTardigradeError(error) ? error.toJSON() : { code: "INTERNAL", message: String(error) };
    toStderr(`${JSON.stringify({ error: body })}\n`);
    return;
  }
  const told = systemWords(error);
  if (told !== undefined) {
    toStderr(`${red("FILE_UNREADABLE")} ${told}\n`);
    return;
  }
  if (!isTardigradeError(error)) {
    toStderr(`${red("INTERNAL")} ${error instanceof Error ? error.stack : String(error)}\n`);
    return;
  }
  toStderr(`${red(error.code)} ${error.message}\n${details(error.toJSON())}`);
}

/** What the system says of a file that somebody named; a stack would tell them nothing. */
function systemWords(error: unknown): string | undefined {
  const { code, path } = Object(error) as { readonly code?: string; readonly path?: string };
  if (isTardigradeError(error) || path === undefined) return undefined;
  const words: Readonly<Record<string, string>> = {
    ENOENT: `There is no ${path}.`,
    EACCES: `This user has no permission for ${path}. Change its owner or mode, or use another path.`,
    EPERM: `This user has no permission for ${path}. Change its owner or mode, or use another path.`,
    EISDIR: `${path} is a folder, but a file is needed.`,
    ENOTDIR: `Part of the path ${path} is a file, but a folder is needed.`,
    ENOSPC: `The disk of ${path} is full.`,
    EROFS: `The disk of ${path} is read-only.`,
  };
  return words[code ?? ""];
}

/** Context and causes, as an error that came from a gateway has them too. */
function details(error: ErrorJson): string {
  const context = Object.entries(error.context).filter(([key]) => key !== "component");
  const lines = context.length === 0 ? [] : [context.map(([key, value]) => `${key}=${value}`).join(" ")];
  for (let cause = error.cause; cause !== undefined; cause = "code" in cause ? cause.cause : undefined) {
    const name = "code" in cause ? cause.code : (cause.system ?? cause.name);
    lines.push(`because: ${name} ${cause.message}`.trimEnd());
  }
  return lines.map((line) => `  ${dim(line)}\n`).join("");
}

/** Begins a line of progress. Code outside the command line takes one, so that its caller decides. */
export type Progress = typeof progress;
