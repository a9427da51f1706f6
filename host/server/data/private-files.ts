/**
 * A data folder tells who lives where, and when they are at home: its files and backups are their owner's
 * alone.
 */
import { chmodSync, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";
import { unreadable } from "../../io/access-store.ts";

const OTHERS = 0o077;
const OWNER_ONLY = 0o600;
/** What a data folder consists of; the folder may be the user's own, with other things in it. */
const FOLDERS = ["log", "state", "stamps", "forwarder", "raft", "member"];

/** Makes all that this process writes from now on private. Returns what undoes that. */
export function writePrivately(): () => void {
  // Node refuses this in a worker thread. Only simulated nodes run there, in a private temporary folder.
  const before = isMainThread ? process.umask(OTHERS) : OTHERS;
  return () => {
    if (before !== OTHERS) process.umask(before);
  };
}

/** That, and for what an earlier version left open. Throws FILE_UNREADABLE. */
export function keepPrivate(data: string): void {
  writePrivately();
  for (const folder of FOLDERS.map((name) => join(data, name)).filter(existsSync))
    for (const file of filesIn(folder)) if (file.isFile()) restrict(join(folder, file.name));
}

function filesIn(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    throw unreadable(folder, error);
  }
}

function restrict(path: string): void {
  try {
    chmodSync(path, OWNER_ONLY);
  } catch {
    // File systems without modes, such as those of memory sticks and network shares, refuse: there the mount
    // decides.
  }
}
