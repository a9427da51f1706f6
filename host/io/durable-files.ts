/** Makes files outside the log survive a power cut. A new name is durable only after its folder is synced. */
import { chownSync, statSync, writeFileSync } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { nodeDisk } from "./disk.ts";
import { renameWhenFree, renameWhenFreeSync } from "./machine/busy-files.ts";
import { replaceFile } from "./replace-file.ts";
import type { Disk } from "./seams.ts";

const OWNER_ONLY = 0o600;

/** Backups and keys may be on a share that cannot sync folders, or in a folder that the user cannot open. */
const CANNOT_SYNC = ["EINVAL", "ENOTSUP", "EISDIR", "EACCES", "EPERM"];

/** Syncs a file or a folder, where the system allows that. */
export async function syncPath(path: string): Promise<void> {
  try {
    // Windows flushes only what is open for writing.
    await using handle = await open(path, process.platform === "win32" ? "r+" : "r");
    await handle.sync();
  } catch (error) {
    if (!CANNOT_SYNC.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}

/** Syncs a folder and everything in it. */
export async function syncTree(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true }))
    if (entry.isFile() || entry.isDirectory()) await syncPath(join(entry.parentPath, entry.name));
  await syncPath(folder);
}

/** The contents of `from` must be synced already. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await renameWhenFree(from, to);
  await syncPath(dirname(to));
}

/** Replaces a file durably with one that only the owner of its folder can read. */
export function replacePrivateFile(path: string, bytes: Uint8Array): Promise<void> {
  const folder = dirname(path);
  const disk = nodeDisk(folder);
  const openPrivately: Disk["open"] = async (name) => {
    writePrivateFile(join(folder, name), "");
    return disk.open(name);
  };
  return replaceFile(
    { ...disk, open: openPrivately, syncFolder: () => syncPath(folder) },
    basename(path),
    bytes,
  );
}

/** Replaces a file that is rewritten often and may be lost in a power cut. Readers never see a part of it. */
export function replaceWithoutSync(path: string, contents: string | Uint8Array): void {
  writePrivateFile(`${path}.partial`, contents);
  renameWhenFreeSync(`${path}.partial`, path);
}

function writePrivateFile(path: string, contents: string | Uint8Array): void {
  writeFileSync(path, contents, { mode: OWNER_ONLY });
  giveToFolder(path);
}

/** An administrator's sudo must leave no file that the gateway's own account cannot read. */
export function giveToFolder(path: string): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = statSync(dirname(path));
  const found = statSync(path, { throwIfNoEntry: false });
  if (found !== undefined && found.uid !== uid) chownSync(path, uid, gid);
}
