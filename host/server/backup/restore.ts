/**
 * `tardi restore`: fills an empty data folder from a backup. The backup may be the file that `tardi backup`
 * wrote, a folder into which it was unpacked, or a tar archive that was made of such a folder.
 *
 * The data folder may be a mount point, so it is never removed or renamed. The backup is unpacked into a
 * folder inside it, and a gateway refuses to start while that folder exists.
 */

import { existsSync } from "node:fs";
import { cp, lchown, mkdir, readdir, rm, stat, statfs, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve, sep } from "node:path";
import { extract } from "tar";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { readAccess } from "../../config/access-files.ts";
import { type ConfigPlace, dataOf } from "../../config/config-file.ts";
import { nodeDisk } from "../../io/disk.ts";
import { renameDurably, syncPath, syncTree } from "../../io/durable-files.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";
import { RESTORED_MARK } from "../../model/ports.ts";
import { baseOfName } from "../../store/segment.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { counted, note, print, printJson, progress } from "../../terminal/output.ts";
import { Credentials } from "../access/credentials.ts";
import { RESTORING, setMark } from "../data/folder-marks.ts";
import { findWithdrawn } from "../data/former-access.ts";
import { keepPrivate } from "../data/private-files.ts";
import { countEntries, isLeftOut, isOfFileSystem, LOG_FOLDER, notABackup } from "./backup.ts";
import { type Dropped, NOTHING_DROPPED, suspendLogins, takeNewerCredentials } from "./backup-credentials.ts";
import { type RestoredConfig, restoreConfig, type SavedConfig, takeSavedConfig } from "./restore-config.ts";

/** What macOS adds to an archive or folder: these hold no data of ours. */
const OF_MACOS = /^(?:\._.*|\.DS_Store|__MACOSX)$/;

/** Returns the folder to restore into. --config may name a file that the restore has yet to write. */
export function restoreFolderOf(place: ConfigPlace): string {
  return place.config === undefined || existsSync(place.config) ? dataOf(place) : (place.data ?? "data");
}

/** Writes into an absent or empty folder only: a restore never overwrites. */
export async function restoreCommand(
  backup: string,
  data: string,
  json: boolean,
  named?: string,
): Promise<void> {
  if (!existsSync(backup)) throw new TardigradeError("FILE_UNREADABLE", `There is no file ${backup}.`);
  if (existsSync(data)) await mustBeEmpty(data);
  const line = json ? undefined : progress(`Restoring ${backup}`);
  const { hasNewerCredentials, hadLocalToken, withdrawn, config, ...restored } = await restoreBackup(
    backup,
    data,
    named,
  );
  const notes = [...restored.notes, ...notesOnCredentials(data, config, hasNewerCredentials, withdrawn)];
  line?.done();
  if (json) printJson({ data: resolve(data), config, notes });
  else {
    for (const text of notes) note(text);
    const run = nextStep`tardi gateway run ${{ data, config }}`;
    print(`The backup is restored into the folder "${data}". Start the gateway on it with \`${run}\`.`);
  }
  if (hadLocalToken) await restoreLocalToken(data);
}

/** The folder must be empty or missing. */
export async function restoreBackup(
  backup: string,
  data: string,
  config?: string,
): Promise<RestoredConfig & Dropped & { readonly hasNewerCredentials: boolean }> {
  const existed = existsSync(data);
  const source = (await stat(backup)).isDirectory() ? await folderAt(backup, data) : await archiveAt(backup);
  const work = join(data, RESTORING);
  await rm(work, { recursive: true, force: true });
  await mkdir(work, { recursive: true });
  restrictOnWindows(data);
  let root: string;
  let saved: SavedConfig | undefined;
  let hasNewerCredentials: boolean;
  let dropped: Dropped;
  try {
    await checkRoom(work, source.bytes, data);
    await source.unpack(work);
    root = await rootIn(work, backup);
    for (const path of await readdir(root, { recursive: true }))
      if (isLeftOut(path.replaceAll(sep, "/")) || OF_MACOS.test(basename(path)))
        await rm(join(root, path), { recursive: true, force: true });
    saved = await takeSavedConfig(root);
    // A project's .gitignore names only its usual data folder, and this one has the same secrets.
    if (existsSync(join(data, "..", ".gitignore"))) await writeFile(join(root, ".gitignore"), "*\n");
    keepPrivate(root);
    setMark(root, "restored");
    setMark(root, RESTORED_MARK);
    hasNewerCredentials = await takeNewerCredentials(root, backup);
    // A damaged file lets nobody in, and must not cost the readings.
    dropped =
      (await suspendLogins(root, findWithdrawn(backup, data)).catch(ignoring("ACCESS_INVALID"))) ??
      NOTHING_DROPPED;
    await giveToOwnerOf(data, root);
    await syncTree(root);
  } catch (cause) {
    await rm(existed ? work : data, { recursive: true, force: true });
    if (cause instanceof TardigradeError) throw cause;
    throw new TardigradeError("BACKUP_INVALID", `${backup} cannot be unpacked: ${(cause as Error).message}`, {
      cause,
    });
  }
  for (const name of await readdir(root)) await renameDurably(join(root, name), join(data, name));
  const restored = await restoreConfig(saved, data, config);
  await rm(work, { recursive: true });
  await syncPath(data);
  await syncPath(dirname(resolve(data)));
  return { ...restored, hasNewerCredentials, ...dropped };
}

interface Source {
  readonly bytes: number;
  unpack(into: string): Promise<unknown>;
}

async function archiveAt(file: string): Promise<Source> {
  const { bytes } = await countEntries(file);
  return { bytes, unpack: (cwd) => extract({ file, cwd, strict: true }) };
}

async function folderAt(folder: string, data: string): Promise<Source> {
  const root = await rootIn(folder, folder);
  if (`${resolve(data)}${sep}`.startsWith(`${resolve(root)}${sep}`))
    throw new TardigradeError("BACKUP_INVALID", `${data} is inside the backup. Restore to another folder.`);
  // A copy of a running gateway's files would not fit together. A backup has no lock, and may be read-only.
  if (existsSync(join(root, "lock"))) await (await nodeDisk(resolve(root)).lock("lock")).release();
  const names = (await readdir(root)).filter((name) => !isLeftOut(name));
  let bytes = 0;
  for (const name of names) bytes += await bytesIn(join(root, name));
  const unpack = async (into: string): Promise<void> => {
    for (const name of names)
      await cp(join(root, name), join(into, name), { recursive: true, dereference: true });
  };
  return { bytes, unpack };
}

async function bytesIn(path: string): Promise<number> {
  const found = await stat(path);
  if (!found.isDirectory()) return found.size;
  let bytes = 0;
  for (const name of await readdir(path)) bytes += await bytesIn(join(path, name));
  return bytes;
}

/** Returns the folder that holds the log. Repacking may have wrapped it in further folders. */
async function rootIn(top: string, backup: string): Promise<string> {
  for (let level = [top]; level.length > 0;) {
    const below: string[] = [];
    for (const folder of level)
      for (const entry of await readdir(folder, { withFileTypes: true }))
        if (entry.isDirectory() && !isOfFileSystem(entry.name) && !OF_MACOS.test(entry.name))
          below.push(join(folder, entry.name));
    const logs: string[] = [];
    for (const path of below) if (await isLog(path)) logs.push(path);
    if (logs.length > 1)
      throw new TardigradeError(
        "BACKUP_INVALID",
        `${backup} holds the data of ${logs.length} gateways. Unpack it, and name the folder of one of them.`,
      );
    if (logs[0] !== undefined) return dirname(logs[0]);
    level = below;
  }
  throw notABackup(backup);
}

/** Other programs have folders called `log`, too. */
async function isLog(path: string): Promise<boolean> {
  return (
    basename(path) === LOG_FOLDER && (await readdir(path)).some((name) => baseOfName(name) !== undefined)
  );
}

/**
 * A fresh file system counts as empty, as does a folder in which a restore ended before it moved anything.
 */
async function mustBeEmpty(data: string): Promise<void> {
  const names = (await readdir(data)).filter((name) => !isOfFileSystem(name) && name !== RESTORING);
  const first = names.find((name) => !name.startsWith(".")) ?? names[0];
  if (first === undefined) return;
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `${data} is not empty (it holds ${first}); a restore writes into an empty folder only. Move its contents away first.`,
  );
}

/** A backup lacks the token with which commands in the gateway's folder log in. */
async function restoreLocalToken(data: string): Promise<void> {
  await new Credentials(data, (error) => note(`The audit log cannot be written: ${error.message}`))
    .renewLocalToken()
    .catch((error: Error) => note(`Commands in this folder will need a log-in: ${error.message}`));
}

/** What has survived may not know all that was revoked after the backup, so the operator has to. */
function notesOnCredentials(
  data: string,
  config: string | undefined,
  isNewer: boolean,
  withdrawn: readonly string[],
): string[] {
  const { users = [], tokens = [], devices = [] } = readAccess(data) ?? {};
  const notes = isNewer ? ["The credentials were restored from the newer copy next to the backup."] : [];
  const resume = nextStep`tardi user resume ${{ data, config }}`;
  if (withdrawn.length > 0)
    notes.push(
      `These devices have no password, because theirs was revoked or changed after the backup: ${withdrawn.join(", ")}.`,
    );
  if (users.length + tokens.length > 0) {
    const list = nextStep`tardi user list ${{ data, config }}`;
    notes.push(
      `The log-ins of ${counted(users.length, "user")} and ${counted(tokens.length, "token")} are suspended, ` +
        `because a restore may have brought revoked ones back. Check \`${list}\` and the list of tokens, ` +
        `repeat the changes since the backup, and run \`${resume}\`.`,
    );
  }
  if (devices.length > 0)
    notes.push(
      `The passwords of ${counted(devices.length, "device")} work. Revoke those that must not, and run ` +
        `\`${resume}\`. An alert names the devices until then.`,
    );
  return notes;
}

async function checkRoom(folder: string, bytes: number, data: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  const problem = roomProblem({ bytes, freeBytes: bavail * bsize, data });
  if (problem !== "") throw new TardigradeError("DISK_FULL", problem);
}

/** "" when the backup fits. */
export function roomProblem(of: {
  readonly bytes: number;
  readonly freeBytes: number;
  readonly data: string;
}): string {
  if (of.freeBytes > of.bytes) return "";
  const mb = (bytes: number) => `${Math.ceil(bytes / 2 ** 20)} MB`;
  return (
    `The backup needs ${mb(of.bytes)} when unpacked, but the disk of ${of.data} has only ` +
    `${mb(of.freeBytes)} free. Free some space, or restore to another disk with --data.`
  );
}

/**
 * The empty folder that was made for the gateway's account is still that account's after an administrator's
 * restore.
 */
async function giveToOwnerOf(data: string, folder: string): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = await stat(data);
  const names = await readdir(folder, { recursive: true });
  for (const path of [folder, ...names.map((name) => join(folder, name))]) await lchown(path, uid, gid);
}
