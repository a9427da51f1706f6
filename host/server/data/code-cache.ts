/**
 * Keeps the gateway's compiled code in its data folder, so that a start after a power cut does not parse it again.
 * That folder is the only one that every installation can write, and that outlasts a reboot.
 *
 * Node.js writes the files, and ignores one whose checksum or source does not match. So the cache may be damaged
 * or deleted at any time.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, statfsSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { enableCompileCache, flushCompileCache, getCompileCacheDir } from "node:module";
import { join } from "node:path";

export const CODE_CACHE = "code-cache";
/** The last room on a disk belongs to the readings. */
const FREE_BYTES_MIN = 128 * 2 ** 20;
const OWNER_ONLY = 0o700;
const OTHERS = 0o077;
/** The name of a build's folder. Anything else in the cache is somebody else's. */
const BUILD = /^[0-9a-f]{16}$/;

interface Conditions {
  readonly freeBytesMin?: number;
  /** Windows has no such number, and so gets no cache. */
  readonly user?: number | undefined;
}

/**
 * Modules that are loaded after this call use the cache. `importer` is the URL of the module that loads them. In a
 * bundle, its name has a hash of all that it imports, and so tells one build from another.
 */
export async function useCodeCache(data: string, importer: string): Promise<void> {
  // Either NODE_COMPILE_CACHE names another folder, or the gateway restarts within its process.
  if (getCompileCacheDir() !== undefined) return;
  const folder = await prepareCodeCache(data, importer);
  if (folder !== undefined) enableCompileCache(folder);
}

/** Node.js would do this only at the exit, which a gateway that loses its power never reaches. */
export function saveCodeCache(): void {
  flushCompileCache();
}

/** Returns the folder for this build's code, or undefined if it gets none. Removes the code of other builds. */
export async function prepareCodeCache(
  data: string,
  importer: string,
  { freeBytesMin = FREE_BYTES_MIN, user = process.geteuid?.() }: Conditions = {},
): Promise<string | undefined> {
  const cache = join(data, CODE_CACHE);
  const build = createHash("sha256").update(`${process.version} ${importer}`).digest("hex").slice(0, 16);
  try {
    mkdirSync(data, { recursive: true });
    // Whoever can write to the cache decides what runs. So root must not use that of a service's account.
    if (statSync(data).uid !== user) return undefined;
    const { bavail, bsize } = statfsSync(data);
    if (bavail * bsize < freeBytesMin) {
      if (existsSync(cache)) await removeBuilds(cache);
      return undefined;
    }
    mkdirSync(cache, { recursive: true, mode: OWNER_ONLY });
    const { uid, mode } = statSync(cache);
    if (uid !== user || (mode & OTHERS) !== 0) return undefined;
    await removeBuilds(cache, build);
    return join(cache, build);
  } catch {
    // The start goes on without a cache, and then says what is wrong with the folder.
    return undefined;
  }
}

async function removeBuilds(cache: string, kept?: string): Promise<void> {
  for (const entry of readdirSync(cache, { withFileTypes: true }))
    if (entry.isDirectory() && BUILD.test(entry.name) && entry.name !== kept)
      await rm(join(cache, entry.name), { recursive: true, force: true });
}
