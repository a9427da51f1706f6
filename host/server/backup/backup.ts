/**
 * `tardi backup`: a gateway's data folder and configuration as one gzipped tar, whose own checksums tell a
 * damaged file. A stopped gateway's folder is locked meanwhile; a running one's is copied first.
 */

import { createReadStream, existsSync } from "node:fs";
import { mkdtemp, open, readdir, rm, stat } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { create, list, ReadEntry } from "tar";
import { TardigradeError } from "../../../protocols/error.ts";
import { ORIGIN_FILE } from "../../config/data-folder.ts";
import { MEMBER_FOLDER } from "../../config/membership-file.ts";
import { nodeDisk } from "../../io/disk.ts";
import { renameDurably, syncPath } from "../../io/durable-files.ts";
import { KERNEL_LOCK } from "../../io/machine/lock-file.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";
import {
  ALERTS_RESERVE,
  BOOT_MARK,
  CONTROL_RESERVE,
  codeOf,
  LAST_ALIVE,
  UNSTORED_READINGS,
} from "../../model/ports.ts";
import { RUNS_FOLDER } from "../../model/service/automations.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, progress } from "../../terminal/output.ts";
import { CODE_CACHE } from "../data/code-cache.ts";
import { START_RESERVE } from "../data/disk-space.ts";
import { noteBackup } from "../data/former-access.ts";
import { LOCAL_TOKEN } from "../data/local-token.ts";
import { keepPrivate } from "../data/private-files.ts";
import { CONFIG_FOLDER, type ConfigChoice, collectConfig } from "./backup-config.ts";
import { snapshot } from "./snapshot.ts";

/** Present in every data folder; what is no backup of ours lacks it. */
export const LOG_FOLDER = "log";
/** Holds a backup while it is prepared for a download. It is deleted whole, so no folder of a person may have its name. */
export const DOWNLOAD_FOLDER = ".backup-for-download";
const LOCK = "log/lock";
/** Closing one would let the folder go in the middle of the backup. */
const isLock = (path: string): boolean => `/${path}`.endsWith("/lock") || path.endsWith(KERNEL_LOCK);
/** What file systems and operating systems keep at the top of a disk. Only root may read some of it. */
const OF_FILE_SYSTEM =
  /^(?:lost\+found|\.zfs|\.snapshots?|\.Trash(?:es|-\d+)|\.fseventsd|\.Spotlight-V100|\.DS_Store|System Volume Information|\$RECYCLE\.BIN)$/;
/** Spare copies are made again, and a repaired database has all that its damaged one had. */
const OF_REPAIRS = /^(\..+\.spare|state\.(damaged-|repair)[^/]*)$/;
/** Scheduled backups may hold files that a download must not, and `backup.folder` may be in the data. */
const OF_SCHEDULE = /(^|\/)tardigrade-[\dT-]{17}Z\.tar\.gz/;
const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);

export function isOfFileSystem(name: string): boolean {
  return OF_FILE_SYSTEM.test(name);
}

/** Whether a path inside a data folder stays out of backups and restored folders. */
export function isLeftOut(path: string): boolean {
  // A node that came back with its old Raft log would vote as if it had forgotten nothing.
  return (
    path === MEMBER_FOLDER ||
    path === DOWNLOAD_FOLDER ||
    path === CODE_CACHE ||
    path === START_RESERVE ||
    path === CONTROL_RESERVE ||
    path === ALERTS_RESERVE ||
    path === UNSTORED_READINGS ||
    path === LAST_ALIVE ||
    path === BOOT_MARK ||
    path === LOCAL_TOKEN ||
    path === ORIGIN_FILE ||
    // A restored run would repeat the steps that it has taken since.
    path === RUNS_FOLDER ||
    isLock(path) ||
    OF_REPAIRS.test(path) ||
    isOfFileSystem(path)
  );
}

export async function backupCommand(
  data: string,
  file: string,
  json: boolean,
  choice: ConfigChoice = {},
): Promise<void> {
  if (!existsSync(join(data, LOG_FOLDER))) {
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${data} is not a gateway's data folder; give the right one with --data or --config.`,
    );
  }
  const line = json ? undefined : progress(`Backing up ${data}`);
  const { files, warnings } = await writeBackup(data, file, choice);
  if (!choice.isDownload && !OF_SCHEDULE.test(basename(file))) await noteBackup(data, file);
  const { size } = await stat(file);
  line?.done(`${files} files, ${size} bytes`);
  const restore = nextStep`tardi restore ${file} --data FOLDER ${{ config: choice.config }}`;
  if (json) printJson({ file: resolve(file), files, bytes: size, warnings });
  else print(`Written to ${file}. Restore with \`${restore}\`.`);
  if (!json) for (const warning of warnings) note(warning);
}

/** Returns the number of files in the archive. Without `choice`, it holds only the data. */
export async function writeBackup(
  data: string,
  file: string,
  choice?: ConfigChoice,
): Promise<{ readonly files: number; readonly warnings: readonly string[] }> {
  keepPrivate(data);
  const lock = await nodeDisk(data)
    .lock(LOCK)
    .catch((error: unknown) => {
      if (codeOf(error) !== "LOG_LOCKED") throw error;
    });
  const work = await mkdtemp(`${resolve(file)}.partial-`).catch(async (error: unknown) => {
    await lock?.release();
    throw error;
  });
  const partial = join(work, "archive");
  try {
    restrictOnWindows(work);
    const cwd = lock ? data : await mkdtemp(join(work, "data-"));
    const skips = (path: string): boolean =>
      isLeftOut(path) || path === CONFIG_FOLDER || OF_SCHEDULE.test(path) || resolve(data, path) === work;
    if (!lock) await snapshot(data, { into: cwd, skips });
    const names = (await readdir(cwd)).filter((name) => !skips(name)).sort();
    const warnings = choice === undefined ? [] : await collectConfig(data, work, choice);
    if (existsSync(join(work, CONFIG_FOLDER))) {
      const inner = join(work, "config.tar");
      await create({ file: inner, cwd: work, portable: true }, [CONFIG_FOLDER]);
      // With @, tar takes over the entries of another archive.
      names.unshift(`@${inner}`);
    }
    await create(
      {
        gzip: true,
        file: partial,
        cwd,
        portable: true,
        filter: (path, entry) => entry instanceof ReadEntry || !skips(path),
      },
      names,
    );
    const { files } = await countEntries(partial);
    // What the file has inherited would give way to the rights of its next folder.
    restrictOnWindows(partial);
    await syncPath(partial);
    await renameDurably(partial, file);
    return { files, warnings };
  } finally {
    await lock?.release();
    await rm(work, { recursive: true, force: true });
  }
}

/** Reads the whole archive, so that damage shows before anything depends on it. */
export async function countEntries(
  file: string,
): Promise<{ readonly files: number; readonly bytes: number }> {
  let files = 0;
  let bytes = 0;
  let hasLog = false;
  try {
    // tar stops at its own end mark, before the checksum of the whole stream; this reads to the very end.
    if (await isGzipped(file))
      await pipeline(createReadStream(file), createGunzip(), async (chunks) => {
        for await (const _ of chunks);
      });
    await list({
      file,
      strict: true,
      onEntry: (entry) => {
        files += 1;
        bytes += entry.size;
        hasLog ||= `/${entry.path}`.includes(`/${LOG_FOLDER}/`);
      },
    });
  } catch (cause) {
    throw new TardigradeError(
      "BACKUP_INVALID",
      `${file} is damaged, or is not a tar archive (${(cause as Error).message}). If it was repacked in ` +
        "another format, unpack it and name the folder.",
      { cause },
    );
  }
  if (!hasLog) throw notABackup(file);
  return { files, bytes };
}

export function notABackup(path: string): TardigradeError {
  return new TardigradeError(
    "BACKUP_INVALID",
    `${path} is not a gateway backup, because it has no folder ${LOG_FOLDER}/.`,
  );
}

async function isGzipped(path: string): Promise<boolean> {
  await using file = await open(path, "r");
  const { buffer } = await file.read(Buffer.alloc(GZIP_MAGIC.length));
  return buffer.equals(GZIP_MAGIC);
}
