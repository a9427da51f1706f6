/**
 * What access.json has had, and has no longer. A device's history outlasts its customer's log-in, and a backup
 * outlasts a device's password.
 *
 * A withdrawn password is noted by a digest of its hash, which no other password has. So every list of such digests
 * is true at any time and for any gateway, and a restore may use each one that it finds.
 */
import { hash } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DISK_FAILURES, ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { type AccessFile, customerTagsOf, type DeviceCredential } from "../../access/access-file.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { replacePrivateFile } from "../../io/durable-files.ts";

const FILE = "former-access.json";
/** The ending of the list that lies beside a backup. */
const BESIDE_BACKUP = ".revoked";
/** Beyond these numbers, the oldest entries are forgotten. */
const MOST = { tags: 10_000, passwords: 200_000, backups: 32 };
const UNWRITABLE = [...DISK_FAILURES, "EACCES", "EPERM", "EROFS", "ENOSPC"];

interface Former {
  /** The tags to which log-ins are or were limited. */
  readonly tags: readonly string[];
  readonly passwords: readonly string[];
  /** The files that `tardi backup` has written. */
  readonly backups: readonly string[];
}

/** Call it after a change of the access file. It never rejects, because a revocation counts in any case. */
export async function noteFormerAccess(data: string, before: AccessFile, after: AccessFile): Promise<void> {
  // A tag is noted when it is granted too, so it is still known if this write fails at its revocation.
  const tags = [...new Set(customerTagsOf(before)).symmetricDifference(new Set(customerTagsOf(after)))];
  const kept = new Set(after.devices.map((device) => device.hash));
  const withdrawn = before.devices.filter((device) => !kept.has(device.hash)).map(digestOf);
  if (tags.length + withdrawn.length === 0) return;
  const former = await add(data, { tags, passwords: withdrawn }).catch(ignoring());
  if (!former || withdrawn.length === 0) return;
  const list = Buffer.from(JSON.stringify({ passwords: former.passwords }));
  // The backup may be in the folder of another account, or on a disk that is protected against writing.
  for (const backup of former.backups.filter(existsSync))
    await replacePrivateFile(backup + BESIDE_BACKUP, list).catch(ignoring(UNWRITABLE));
}

/** From now on, each withdrawn password is also noted beside this file. */
export async function noteBackup(data: string, file: string): Promise<void> {
  await add(data, { backups: [resolve(file)] }).catch(ignoring(UNWRITABLE, "FILE_UNREADABLE"));
}

/** Throws FILE_UNREADABLE if they are unknown, so that no device opens to its next customer unasked. */
export function formerTags(data: string): readonly string[] {
  return read(join(data, FILE)).tags;
}

/** Looks beside the backup, and in the folders beside `data`, one of which may be the old data folder. */
export function findWithdrawn(backup: string, data: string): (device: DeviceCredential) => boolean {
  const parent = dirname(resolve(data));
  const paths = [backup + BESIDE_BACKUP, ...namesIn(parent).map((name) => join(parent, name, FILE))];
  const digests = new Set(paths.flatMap(passwordsIn));
  return (device) => digests.has(digestOf(device));
}

function digestOf(device: DeviceCredential): string {
  return hash("sha256", device.hash).slice(0, 32);
}

function add(data: string, more: Partial<Former>): Promise<Former> {
  const path = join(resolve(data), FILE);
  return changeText(path, async () => {
    const before = read(path);
    const joined = (key: keyof Former): string[] =>
      [...new Set([...(more[key] ?? []), ...before[key]])].slice(0, MOST[key]);
    const result = { tags: joined("tags"), passwords: joined("passwords"), backups: joined("backups") };
    return { text: JSON.stringify(result), result };
  });
}

function read(path: string): Former {
  const text = readText(path) ?? "{}";
  try {
    const { tags = [], passwords = [], backups = [] }: Partial<Former> = JSON.parse(text);
    return { tags: tags.map(String), passwords: passwords.map(String), backups: backups.map(String) };
  } catch (cause) {
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${path} is damaged, so the former customers and the revoked passwords are unknown. Take it from a backup, or delete it to forget them.`,
      { cause },
    );
  }
}

/** A file that is damaged or another account's names none. The restore's alert covers what no list has. */
function passwordsIn(path: string): readonly string[] {
  try {
    return read(path).passwords;
  } catch {
    return [];
  }
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
