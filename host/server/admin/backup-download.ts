/** Makes a backup for a download. It is written into the data folder, because /tmp is often in memory. */

import { mkdir, open, readdir, rm, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { AdminService } from "../../api/admin/schemas.ts";
import { size } from "../../model/wording/amounts.ts";
import { DOWNLOAD_FOLDER, isLeftOut } from "../backup/backup.ts";
import { backUpInChild } from "../backup/scheduled-backups.ts";

/** This much must stay free for the readings that arrive meanwhile. */
const SPARE_BYTES = 100e6;
/** The data folders with a backup under way. One may outlast a restart of the gateway inside its process. */
const busy = new Set<string>();

export async function backupForDownload(data: string): ReturnType<AdminService["backup"]> {
  if (busy.has(data))
    throw new TardigradeError("QUEUE_FULL", "Another backup is being prepared; try again when it is done.");
  busy.add(data);
  const folder = join(data, DOWNLOAD_FOLDER);
  try {
    await rm(folder, { recursive: true, force: true });
    await requireSpace(data);
    await mkdir(folder, { mode: 0o700 });
    const path = join(folder, "backup.tar.gz");
    await backUpInChild(data, path, { priority: "normal", purpose: "download" }).catch(
      ({ stderr, message }: Error & { stderr?: string }) => {
        throw new TardigradeError(
          "BACKUP_FAILED",
          `No backup was made: ${(stderr || message).slice(0, 300)}`,
        );
      },
    );
    // The open file outlives its name, so nothing is left behind however the download ends.
    return { bytes: (await stat(path)).size, content: (await open(path)).createReadStream() };
  } finally {
    await rm(folder, { recursive: true, force: true }).finally(() => busy.delete(data));
  }
}

/** The backup needs space for a copy of the folder, and for the archive of that copy. */
async function requireSpace(data: string): Promise<void> {
  const neededBytes = 2 * (await bytesBelow(data, "")) + SPARE_BYTES;
  const { bavail, bsize } = await statfs(data);
  if (bavail * bsize < neededBytes)
    throw new TardigradeError(
      "DISK_FULL",
      `A download needs ${size(neededBytes)} of free space, but the disk has ${size(bavail * bsize)}. Use \`tardi backup\` with a path on another disk.`,
    );
}

async function bytesBelow(data: string, path: string): Promise<number> {
  // The running gateway may have removed the file.
  const found = await stat(join(data, path)).catch(ignoring("ENOENT"));
  if (!found?.isDirectory()) return found?.size ?? 0;
  let bytes = 0;
  for (const name of await readdir(join(data, path)))
    if (!isLeftOut(join(path, name))) bytes += await bytesBelow(data, join(path, name));
  return bytes;
}
