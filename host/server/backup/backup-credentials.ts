/**
 * A backup has the credentials of its own time, including those that were revoked since. So a restore
 * suspends all users and tokens. Devices go on, except those that are known to be revoked: a current copy of
 * access.json lies beside the scheduled backups, and former-access.ts serves the others. Neither can vouch for
 * a log-in, because nothing shows that it was current to the end.
 */
import { copyFileSync, existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import {
  type DeviceCredential,
  parseAccess,
  serializeAccess,
  withSuspension,
  withUnchecked,
} from "../../access/access-file.ts";
import { accessPath } from "../../config/access-files.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { replacePrivateFile } from "../../io/durable-files.ts";
import { LOCAL_TOKEN } from "../data/local-token.ts";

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

export interface Dropped {
  /** Only the old machine has the secrets of its local commands. */
  readonly hadLocalToken: boolean;
  /** The ids of the devices whose passwords were withdrawn after the backup. */
  readonly withdrawn: readonly string[];
}

export const NOTHING_DROPPED: Dropped = { hadLocalToken: false, withdrawn: [] };

/** Suspends the users and tokens of a restored folder, and marks its devices as unchecked. Throws ACCESS_INVALID. */
export async function suspendLogins(
  data: string,
  isWithdrawn: (device: DeviceCredential) => boolean,
): Promise<Dropped> {
  const path = accessPath(data);
  if (!existsSync(path)) return NOTHING_DROPPED;
  return changeText(path, async (text = "") => {
    const access = parseAccess(text, path);
    const tokens = access.tokens.filter(({ name }) => name !== LOCAL_TOKEN);
    const devices = access.devices.filter((device) => !isWithdrawn(device));
    return {
      text: serializeAccess(withUnchecked(withSuspension({ ...access, tokens, devices }, true), true)),
      result: {
        hadLocalToken: tokens.length < access.tokens.length,
        withdrawn: access.devices.filter(isWithdrawn).map(({ id }) => id),
      },
    };
  });
}
