/**
 * Keeps a current copy of access.json beside the scheduled backups. A backup has the credentials of its own
 * time, so without the copy a restore would bring back what has been revoked since.
 */
import { copyFileSync, existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { parseAccess } from "../../access/access-file.ts";
import { accessPath } from "../../config/access-files.ts";
import { readText } from "../../io/access-store.ts";
import { replacePrivateFile } from "../../io/durable-files.ts";

/** The names that the schedule gives its backups. */
export const BACKUP_NAME = /^tardigrade-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d)Z\.tar\.gz$/;
const COPY = "tardigrade-access.json";

/** Writes the copy whole or not at all. Does nothing for a gateway that has never had credentials. */
export async function copyCredentials(data: string, backupFolder: string): Promise<void> {
  if (!existsSync(accessPath(data))) return;
  await replacePrivateFile(join(backupFolder, COPY), await readFile(accessPath(data)));
}

/**
 * Puts the copy that lies beside a scheduled backup into the restored folder, and returns whether there was
 * one. The backup's own file stays as access.json.of-backup. Throws ACCESS_INVALID for a damaged copy.
 */
export async function takeNewerCredentials(data: string, backup: string): Promise<boolean> {
  const path = join(dirname(backup), COPY);
  const text = BACKUP_NAME.test(basename(backup)) ? readText(path) : undefined;
  if (text === undefined) return false;
  parseAccess(text, path);
  const own = accessPath(data);
  if (existsSync(own)) copyFileSync(own, `${own}.of-backup`);
  await replacePrivateFile(own, Buffer.from(text));
  return true;
}
