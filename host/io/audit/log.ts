/**
 * The gateway's end of the audit: each entry appended at once, made durable a moment later by a thread of the
 * system, and only then noted as the newest. Files are closed at a size or an age; old ones go when their
 * time is over, or, where there is no more room for them, once they were exported.
 */

import {
  closeSync,
  existsSync,
  fdatasync,
  fstatSync,
  openSync,
  readFileSync,
  statSync,
  truncateSync,
  writeSync,
} from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { changeText, readText, unreadable } from "../access-store.ts";
import { giveToFolder, replaceWithoutSync } from "../durable-files.ts";
import { removeWhenFreeSync, renameWhenFreeSync } from "../machine/busy-files.ts";
import { isDiskFull } from "../machine/system-errors.ts";
import type { Clock, Logger } from "../seams.ts";
import {
  type AuditWriter,
  auditFiles,
  CURRENT,
  chained,
  closedMs,
  type Head,
  headPath,
  inOrder,
  lastOf,
  parseHead,
  START,
} from "./chain.ts";
import type { AuditEntry } from "./entry.ts";
import { readExportMark } from "./export-mark.ts";

const TAIL_BYTES = 64 * 1024;
const OWNER_ONLY = 0o600;
const FILE_BYTES_MAX = 8 * 1024 * 1024;
/** So that time can be kept to within a month. */
const DAY_MS = 86_400_000;
const FILE_MS_MAX = 30 * DAY_MS;
/** Time between looks at a full audit, so that the alert goes soon after an export. */
const FULL_LOOK_MS = 60_000;

export interface AuditLogOptions {
  readonly folder: string;
  readonly clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly logger: Logger;
  readonly keepMs: number;
  readonly bytesMax: number;
  readonly fileBytesMax?: number;
  /** There is no room left for what nobody has exported; it is kept all the same. */
  readonly onFull?: (isFull: boolean) => void;
}

export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #path: string;
  #file: number;
  #head: Head;
  /** Something half written stands before the next line. */
  #isTorn: boolean;
  /** Entries that there was no room for. */
  #lost = 0;
  /** Its files cannot be put in order. */
  #isStuck = false;
  #beganMs: number;
  /** When the newest entry of the run before was written, and this one began. */
  readonly #before: { readonly wallMs: number; readonly monotonicMs: number };
  #tidiedMs = 0;
  #isFull = false;
  #syncing: Promise<void> | undefined;
  #isDirty = false;
  #closing: Promise<void> | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    const { folder, clock } = options;
    this.#path = join(folder, CURRENT);
    const { text, file } = openFile(this.#path);
    this.#file = file;
    this.#head = headOf(folder, "gateway", text);
    try {
      noteHead(folder, "gateway", this.#head);
    } catch (error) {
      // The next entry notes it.
      if (!isDiskFull(error)) throw error;
    }
    this.#isTorn = text !== "" && !text.endsWith("\n");
    const times = text.match(/"timeMs":\d+/g)?.map((found) => Number(found.slice('"timeMs":'.length))) ?? [];
    this.#beganMs = times[0] ?? clock.wallMs();
    const closed = closedMs(newestClosed(folder) ?? "");
    this.#before = {
      wallMs: times.at(-1) ?? closed ?? clock.wallMs(),
      monotonicMs: clock.monotonicMs(),
    };
    this.#tidy();
  }

  write(entry: object): void {
    const { logger } = this.#options;
    // The descriptor's number may belong to another file by now.
    if (this.#closing !== undefined) {
      logger.error("the audit log is closed, so an entry was not written", { path: this.#path });
      return;
    }
    try {
      this.#rotate();
      this.#isStuck = false;
    } catch (error) {
      if (!this.#isStuck)
        logger.error("the audit log could not start a new file, and continues in the old one", {
          path: this.#path,
          error,
        });
      this.#isStuck = true;
    }
    try {
      if (this.#lost > 0) this.#append(this.#gap());
      this.#lost = 0;
      this.#append(entry);
    } catch (error) {
      // A full disk must not stop the gateway; it is said once.
      if (this.#lost === 0) logger.error("the audit log cannot be written", { path: this.#path, error });
      this.#lost += 1;
      return;
    }
    this.#isDirty = true;
    this.#syncing ??= this.#sync();
  }

  #append(entry: object): void {
    const { line, head } = chained(entry, "gateway", this.#head);
    const text = `${this.#isTorn ? "\n" : ""}${line}\n`;
    // Until all of it is there.
    this.#isTorn = true;
    appendWhole(this.#file, this.#path, text);
    this.#isTorn = false;
    this.#head = head;
  }

  /** So that whoever reads it later knows that there was more. */
  #gap(): AuditEntry {
    const timeMs = this.#options.clock.wallMs();
    const what = { via: "http", action: "not written down", target: "", outcome: "DISK_FULL" } as const;
    return { timeMs, who: "others", ...what, more: this.#lost };
  }

  /** Resolves when every entry is durable and noted. It may be called more than once. */
  close(): Promise<void> {
    this.#closing ??= Promise.resolve(this.#syncing).then(() => closeSync(this.#file));
    return this.#closing;
  }

  async #sync(): Promise<void> {
    while (this.#isDirty) {
      this.#isDirty = false;
      const head = this.#head;
      await new Promise<void>((resolve) => fdatasync(this.#file, () => resolve()));
      try {
        noteHead(this.#options.folder, "gateway", head);
      } catch {
        // The entry itself is there; the next one notes both.
      }
    }
    this.#syncing = undefined;
  }

  #rotate(): void {
    const { clock, folder, fileBytesMax = FILE_BYTES_MAX } = this.#options;
    const nowMs = clock.wallMs();
    if (clock.monotonicMs() - this.#tidiedMs > (this.#isFull ? FULL_LOOK_MS : DAY_MS)) this.#tidy();
    // Who tidies up by hand, or by logrotate, takes it away under our feet.
    const there = statSync(this.#path, { throwIfNoEntry: false, bigint: true });
    if (there?.ino !== fstatSync(this.#file, { bigint: true }).ino) this.#reopen();
    const { size } = fstatSync(this.#file);
    if (size === 0) this.#beganMs = nowMs;
    if (size === 0 || (size < fileBytesMax && nowMs - this.#beganMs < FILE_MS_MAX)) return;
    renameWhenFreeSync(this.#path, join(folder, freeName(folder, nowMs)));
    this.#reopen();
    this.#beganMs = nowMs;
    this.#tidy();
  }

  #reopen(): void {
    const old = this.#file;
    this.#file = openSync(this.#path, "a", OWNER_ONLY);
    this.#isTorn = false;
    fdatasync(old, () => closeSync(old));
  }

  #tidy(): void {
    const { folder, clock, keepMs, bytesMax, onFull = () => undefined } = this.#options;
    const read = readExportMark(folder)?.upTo;
    this.#tidiedMs = clock.monotonicMs();
    // A clock that jumps ahead for a while must not empty the audit: it is believed as far as time has
    // passed.
    const passedMs = clock.monotonicMs() - this.#before.monotonicMs;
    const oldestMs = Math.min(clock.wallMs(), this.#before.wallMs + passedMs) - keepMs;
    const sizeOf = (name: string): number => statSync(join(folder, name)).size;
    let bytes = auditFiles(folder).reduce((sum, name) => sum + sizeOf(name), 0);
    for (const name of auditFiles(folder).filter((known) => known !== CURRENT)) {
      const endMs = closedMs(name) ?? statSync(join(folder, name)).mtimeMs;
      const isRead = read !== undefined && inOrder(name, read) <= 0;
      if (endMs >= oldestMs && !(bytes > bytesMax && isRead)) break;
      bytes -= sizeOf(name);
      this.#forget(name);
    }
    this.#isFull = bytes > bytesMax;
    onFull(this.#isFull);
  }

  /** First the chains begin later, then the file goes: what is missing without a note was taken away. */
  #forget(name: string): void {
    const { folder, logger } = this.#options;
    const text = readFileSync(join(folder, name), "utf8");
    const own = lastOf(text, "gateway");
    if (own !== undefined) {
      this.#head = { ...this.#head, first: own.n + 1 };
      noteHead(folder, "gateway", this.#head);
    }
    const others = lastOf(text, "cli");
    const noted =
      others === undefined
        ? Promise.resolve()
        : changeText(headPath(folder, "cli"), async (found) => {
            const head = { ...(parseHead(found) ?? START), first: others.n + 1 };
            return { text: JSON.stringify(head), result: undefined };
          });
    noted.then(
      () => removeWhenFreeSync(join(folder, name)),
      (error: unknown) => logger.error("an old audit file could not be removed", { name, error }),
    );
  }
}

/** What is there, and where it goes on. Throws FILE_UNREADABLE. */
function openFile(path: string): { readonly text: string; readonly file: number } {
  try {
    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    return { text, file: openSync(path, "a", OWNER_ONLY) };
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** Adds entries to the chain of the command line and the proxy, beside a gateway that may be running. */
export function appendAudit(folder: string, ...entries: readonly object[]): Promise<void> {
  return changeText(headPath(folder, "cli"), async (found) => {
    const path = join(folder, CURRENT);
    const file = await open(path, "a+", OWNER_ONLY).catch((error: unknown) =>
      Promise.reject(unreadable(path, error)),
    );
    try {
      giveToFolder(path);
      const { size } = await file.stat();
      const text = await endOf(file, size);
      let head = newer(parseHead(found), lastOf(text, "cli"));
      // Behind what a power cut left half written.
      let lines = text === "" || text.endsWith("\n") ? "" : "\n";
      for (const entry of entries) {
        const next = chained(entry, "cli", head);
        lines += `${next.line}\n`;
        head = next.head;
      }
      appendWhole(file.fd, path, lines);
      await file.sync();
      if (size > FILE_BYTES_MAX) closeFile(folder);
      return { text: JSON.stringify(head), result: undefined };
    } finally {
      await file.close();
    }
  });
}

/** Reads enough of a file's end to have the newest line of the shared chain, if there is one. */
async function endOf(file: FileHandle, size: number): Promise<string> {
  for (let length = Math.min(size, TAIL_BYTES); ; length = size) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length);
    const text = buffer.toString("utf8", 0, bytesRead);
    if (length === size) return text;
    const wholeLines = text.slice(text.indexOf("\n") + 1);
    if (lastOf(wholeLines, "cli") !== undefined) return wholeLines;
  }
}

/** A gateway closes the file only when it writes. It never gives the ending .0, so no file is replaced. */
function closeFile(folder: string): void {
  const path = join(folder, CURRENT);
  const { size = 0, mtimeMs = 0 } = statSync(path, { throwIfNoEntry: false }) ?? {};
  if (size <= FILE_BYTES_MAX) return;
  const timeMs = Math.max(mtimeMs, (closedMs(newestClosed(folder) ?? "") ?? 0) + 1000);
  renameWhenFreeSync(path, join(folder, freeName(folder, timeMs).replace(/(\.\d+)?\.log$/, ".0.log")));
}

/** A full disk takes a part of a line, which would look like a change. Throws DISK_FULL. */
function appendWhole(file: number, path: string, text: string): void {
  const { size } = fstatSync(file);
  const written = writeSync(file, text);
  if (written === Buffer.byteLength(text)) return;
  // Unless somebody wrote behind it. Windows does not truncate through a descriptor that appends.
  if (statSync(path).size === size + written) truncateSync(path, size);
  throw new TardigradeError("DISK_FULL", "The disk has no space for the audit entry.");
}

function newestClosed(folder: string): string | undefined {
  return auditFiles(folder).findLast((name) => name !== CURRENT);
}

function headOf(folder: string, writer: AuditWriter, text: string): Head {
  return newer(parseHead(readText(headPath(folder, writer))), lastOf(text, writer));
}

/**
 * The note is behind the file after a kill. Where it is ahead, lines are gone, and their numbers stay
 * missing; where it is gone itself, a number is left out, since nobody knows what was behind the last line.
 */
function newer(noted: Head | undefined, found: Head | undefined): Head {
  if (found === undefined) return noted ?? START;
  if (noted === undefined) return { ...found, n: found.n + 1 };
  return found.n > noted.n ? { ...found, first: noted.first } : noted;
}

function noteHead(folder: string, writer: AuditWriter, head: Head): void {
  replaceWithoutSync(headPath(folder, writer), JSON.stringify(head));
}

/** Behind those that are there, also while the clock of a node without a battery says 1970. */
function freeName(folder: string, nowMs: number): string {
  const closedLastMs = closedMs(newestClosed(folder) ?? "") ?? 0;
  const time = new Date(Math.max(nowMs, closedLastMs)).toISOString().slice(0, 19).replaceAll(":", "-");
  let name = `audit-${time}.log`;
  if (existsSync(join(folder, `audit-${time}.0.log`))) name = `audit-${time}.0.log`;
  for (let again = 1; existsSync(join(folder, name)); again += 1) name = `audit-${time}.${again}.log`;
  return name;
}
