/**
 * One process at a time in a data folder. The kernel's lock on a file beside decides (kernel-lock.ts); the
 * lock itself is a file that names its holder, for people and for
 * file systems without locks: process number, and when that process started, because numbers are reused (in a
 * container, always). A lock whose holder is gone is taken over.
 *
 * The file appears whole, by link(2) from a temporary one, so nobody reads half a lock. Taking over is the
 * dangerous part: two processes that both see a stale lock must not both replace it. So it is done under a
 * second lock, and only if the stale one still stands there; the replacement is one rename(2), so there is no
 * moment without a lock.
 *
 * A full disk has no block for the holder's name. The file then stays empty, and the kernel's lock alone counts.
 */

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { link, readFile, unlink, writeFile } from "node:fs/promises";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { readBootId } from "./boot-id.ts";
import { removeWhenFreeSync, renameWhenFree } from "./busy-files.ts";
import { takeKernelLock } from "./kernel-lock.ts";
import { isDiskFull } from "./system-errors.ts";

/** Behind the lock's name. */
export const KERNEL_LOCK = ".kernel";
const ATTEMPTS_MAX = 3;
/** A process may die while it takes over, and its takeover lock is then taken over in turn. */
const TAKEOVER_DEPTH_MAX = 3;

export interface HeldLock {
  release(): Promise<void>;
}

/** Rejects with LOG_LOCKED when a living process holds the lock, or takes it at this moment. */
export async function takeLock(path: string): Promise<HeldLock> {
  const kernel = await takeKernelLock(`${path}${KERNEL_LOCK}`);
  if (kernel === "held") {
    const found = parseHolder(await readFile(path, "utf8").catch(() => ""));
    throw locked(path, found !== undefined && isAlive(found, false) ? found.pid : undefined);
  }
  try {
    const held = await take(path, 0, kernel !== undefined).catch((error: unknown) => {
      if (kernel === undefined || !isDiskFull(error)) throw error;
      return takeUnnamed(path);
    });
    return {
      release: async () => {
        await held.release();
        kernel?.release();
      },
    };
  } catch (error) {
    kernel?.release();
    throw error;
  }
}

/** Returns whether the lock names a living process. It changes nothing, so it keeps no process from starting. */
export async function isHeld(path: string): Promise<boolean> {
  const holder = parseHolder(await readFile(path, "utf8").catch(() => ""));
  return holder !== undefined && isAlive(holder, false);
}

/** Locks of this process, by their paths. */
const held = new Map<string, string>();

function kept(path: string, own: string): HeldLock {
  held.set(path, own);
  return {
    release: () => {
      if (held.get(path) === own) held.delete(path);
      return release(path, own);
    },
  };
}

/**
 * For a process that replaces itself at once (execve(2)): it keeps its number and its start, so that the next
 * program would take the files for locks of a living process. The kernel gives its own locks back.
 */
export function leaveLocks(): void {
  for (const path of held.keys()) removeWhenFreeSync(path);
  held.clear();
}

async function take(path: string, depth: number, hasKernelLock: boolean): Promise<HeldLock> {
  const started = startOf(process.pid) ?? "";
  const own = JSON.stringify({
    pid: process.pid,
    started,
    hasKernelLock,
    nonce: randomBytes(8).toString("hex"),
  });
  const draft = `${path}.${process.pid}.${randomBytes(4).toString("hex")}`;
  try {
    await writeFile(draft, own, { mode: 0o640 });
  } catch (cause) {
    await unlink(draft).catch(ignoring("ENOENT"));
    throw unwritable(path, cause);
  }
  try {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      if (await tryLink(draft, path)) return kept(path, own);
      const found = await readFile(path, "utf8").catch(ignoring("ENOENT"));
      if (found === undefined) continue;
      const holder = parseHolder(found);
      if ((holder !== undefined && isAlive(holder, hasKernelLock)) || depth >= TAKEOVER_DEPTH_MAX)
        throw locked(path, holder?.pid);
      if (await takeOver({ path, draft, found }, depth, hasKernelLock)) return kept(path, own);
    }
    throw locked(path, undefined);
  } finally {
    await unlink(draft).catch(ignoring("ENOENT"));
  }
}

/** The caller has the kernel's lock. Commands still see from the empty file that a process is there. */
async function takeUnnamed(path: string): Promise<HeldLock> {
  const holder = parseHolder(await readFile(path, "utf8").catch(() => ""));
  if (holder !== undefined && isAlive(holder, true)) throw locked(path, holder.pid);
  await writeFile(path, "", { mode: 0o640 }).catch(ignoring("ENOSPC", "EDQUOT"));
  return kept(path, "");
}

/** Replaces the stale lock that was found by the draft; false when somebody else was faster. */
async function takeOver(
  stale: { readonly path: string; readonly draft: string; readonly found: string },
  depth: number,
  hasKernelLock: boolean,
): Promise<boolean> {
  const takeover = await take(`${stale.path}.takeover`, depth + 1, hasKernelLock);
  try {
    const now = await readFile(stale.path, "utf8").catch(ignoring("ENOENT"));
    if (now !== stale.found) return false;
    await renameWhenFree(stale.draft, stale.path);
    return true;
  } finally {
    await takeover.release();
  }
}

interface Holder {
  readonly pid: number;
  readonly started: string;
  readonly hasKernelLock: boolean;
}

async function tryLink(draft: string, path: string): Promise<boolean> {
  try {
    await link(draft, path);
    return true;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw new TardigradeError(
      "DISK_IO",
      `Could not create the lock file ${path}; check the folder's permissions.`,
      {
        cause,
      },
    );
  }
}

async function release(path: string, own: string): Promise<void> {
  const found = await readFile(path, "utf8").catch(ignoring("ENOENT"));
  if (found === own) await unlink(path).catch(ignoring("ENOENT"));
}

function parseHolder(text: string): Holder | undefined {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== "object" || value === null) return undefined;
    const { pid, started, hasKernelLock } = value as Record<keyof Holder, unknown>;
    return typeof pid === "number" && pid > 0 && typeof started === "string"
      ? { pid, started, hasKernelLock: hasKernelLock === true }
      : undefined;
  } catch {
    return undefined;
  }
}

function isAlive(holder: Holder, isKernelLockOurs: boolean): boolean {
  try {
    process.kill(holder.pid, 0);
  } catch (cause) {
    // EPERM: it runs, under another user.
    if ((cause as NodeJS.ErrnoException).code !== "EPERM") return false;
  }
  const started = startOf(holder.pid);
  if (started !== undefined && holder.started !== "") return started === holder.started;
  // Without /proc, as on Windows and macOS, only the kernel's lock shows that the number has been reused.
  return !(holder.hasKernelLock && isKernelLockOurs);
}

/** When a process started: the machine's boot and the ticks since, from Linux's /proc (proc(5), field 22). */
function startOf(pid: number): string | undefined {
  try {
    const boot = readBootId();
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The name, field 2, may hold spaces and brackets: fields are counted after the last bracket.
    const ticks = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
    return boot === undefined || ticks === undefined ? undefined : `${boot}:${ticks}`;
  } catch {
    return undefined;
  }
}

function locked(path: string, pid: number | undefined): TardigradeError {
  const who = pid === undefined ? "Another process, here or in another container," : `Process ${pid}`;
  return new TardigradeError("LOG_LOCKED", `${who} holds ${path}; stop it or choose another data folder.`, {
    context: { component: "disk", operation: "lock", path, pid },
  });
}

function unwritable(path: string, cause: unknown): TardigradeError {
  const context = { component: "disk", operation: "lock", path };
  if ((cause as NodeJS.ErrnoException).code === "ENOSPC")
    return new TardigradeError("DISK_FULL", `The disk is full, so ${path} cannot be created.`, {
      cause,
      context,
    });
  return new TardigradeError(
    "DISK_IO",
    `Could not create the lock file ${path}; check the folder's permissions.`,
    {
      cause,
      context,
    },
  );
}
