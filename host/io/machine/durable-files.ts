/** Makes files outside the log survive a power cut. A new name is durable only after its folder is synced. */
import { open, readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { renameWhenFree } from "./busy-files.ts";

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
