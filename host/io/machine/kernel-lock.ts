/**
 * A lock that the kernel holds for a process and takes back when it ends, however it ends: also between
 * containers, whose processes do not see each other's numbers. Node has no call for it, but SQLite, which
 * comes with Node, locks its files so (fcntl(2)). The file stays empty, and stays: were it removed, two
 * processes could hold two files of one name.
 */

import { randomBytes } from "node:crypto";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { removeWhenFreeSync } from "./busy-files.ts";

const BUSY = 5;
/** The garbage collector would close a database that nobody refers to, and so release its lock. */
const databases = new Set<unknown>();

export interface KernelLock {
  release(): void;
}

/** `held` when another process has it; undefined where the file system or this Node knows no such locks. */
export async function takeKernelLock(path: string): Promise<KernelLock | "held" | undefined> {
  const sqlite = await import("node:sqlite").catch(ignoring("ERR_UNKNOWN_BUILTIN_MODULE"));
  if (sqlite === undefined) return undefined;
  const lock = lockFile(sqlite, path);
  if (lock !== "held") return lock;
  // SQLite says the same where a file system has no locks to give: there a file that nobody knows is held
  // too.
  const unknown = `${path}.${randomBytes(8).toString("hex")}`;
  const other = lockFile(sqlite, unknown);
  if (typeof other === "object") other.release();
  removeWhenFreeSync(unknown);
  return other === "held" ? undefined : "held";
}

function lockFile(sqlite: typeof import("node:sqlite"), path: string): KernelLock | "held" | undefined {
  let file: InstanceType<typeof sqlite.DatabaseSync> | undefined;
  try {
    file = new sqlite.DatabaseSync(path);
    file.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    const held = file;
    databases.add(held);
    return { release: () => (databases.delete(held) ? held.close() : undefined) };
  } catch (error) {
    file?.close();
    return (error as { errcode?: number }).errcode === BUSY ? "held" : undefined;
  }
}
