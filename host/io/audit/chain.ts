/**
 * Audit files in a data folder: JSON lines in `audit.log`, older ones in `audit-<time>.log`. Each line holds
 * its number and the digest of the line before it by the same writer (the gateway, the command line), and
 * `audit-<writer>.head` the digest of the newest, so that a line that is changed, taken out or cut off shows.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { unreadable } from "../access-store.ts";

export const CURRENT = "audit.log";
/** What version 0.1.0 called the older of two files. */
const FORMER = "audit.log.1";
const OLDER = /^audit-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d(?:\.\d+)?\.log$/;

export type AuditWriter = "gateway" | "cli";

/** Newest entry of a writer's chain. */
export interface Head {
  /** Number of the first line that is still kept. */
  readonly first: number;
  readonly n: number;
  readonly digest: string;
}

export const START: Head = { first: 1, n: 0, digest: "" };

export function digestOf(line: string): string {
  return createHash("sha256").update(line, "utf8").digest("base64url");
}

/** The line after `head`, and where the chain stands with it. */
export function chained(
  entry: object,
  writer: AuditWriter,
  head: Head,
): { readonly line: string; readonly head: Head } {
  const n = head.n + 1;
  const line = JSON.stringify({ ...entry, writer, n, after: head.digest });
  return { line, head: { first: head.first, n, digest: digestOf(line) } };
}

export function headPath(folder: string, writer: AuditWriter): string {
  return join(folder, `audit-${writer}.head`);
}

export function parseHead(text: string | undefined): Head | undefined {
  try {
    const { first, n, digest } = JSON.parse(text ?? "") as Head;
    return Number.isSafeInteger(first) && Number.isSafeInteger(n) && typeof digest === "string"
      ? { first, n, digest }
      : undefined;
  } catch {
    return undefined;
  }
}

/** Oldest first. */
export function auditFiles(folder: string): readonly string[] {
  let names: readonly string[];
  try {
    names = readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw unreadable(folder, error);
  }
  return names.filter((name) => name === FORMER || name === CURRENT || OLDER.test(name)).sort(inOrder);
}

/** Comparison for Array.sort(), oldest first. */
export function inOrder(a: string, b: string): number {
  // Where two were closed in one second, the one without a number is older.
  const key = (name: string): string => name.replace(/\.log$/, "");
  const rank = (name: string): number => (name === FORMER ? 0 : name === CURRENT ? 2 : 1);
  return rank(a) - rank(b) || key(a).localeCompare(key(b), "en", { numeric: true });
}

/** When the file was closed, from its name; undefined for one without. */
export function closedMs(name: string): number | undefined {
  const [, day, hour, minute, second] = /^audit-(.{10})T(\d\d)-(\d\d)-(\d\d)/.exec(name) ?? [];
  return day === undefined ? undefined : Date.parse(`${day}T${hour}:${minute}:${second}Z`);
}

/** The newest line of a writer that a text holds; what a power cut left half written is none. */
export function lastOf(text: string, writer: AuditWriter): Head | undefined {
  let end = text.lastIndexOf("\n");
  while (end > 0) {
    const begin = text.lastIndexOf("\n", end - 1) + 1;
    const line = text.slice(begin, end);
    const link = linkOf(line);
    if (link?.writer === writer) return { first: 1, n: link.n, digest: digestOf(line) };
    end = begin - 1;
  }
  return undefined;
}

export interface Link {
  readonly writer: AuditWriter;
  readonly n: number;
  readonly after: string;
}

/** What chains a line; undefined for one of version 0.1.0, or damage. */
export function linkOf(line: string): Link | undefined {
  const [, writer, n, after] = /"writer":"(gateway|cli)","n":(\d+),"after":"([\w-]*)"\}$/.exec(line) ?? [];
  return writer === undefined
    ? undefined
    : { writer: writer as AuditWriter, n: Number(n), after: after ?? "" };
}

/** None where the file was over in the meantime. */
export function readLines(folder: string, name: string): readonly string[] {
  const path = join(folder, name);
  try {
    return readFileSync(path, "utf8")
      .split("\n")
      .filter((line) => line !== "");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw unreadable(path, error);
  }
}
