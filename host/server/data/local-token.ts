/**
 * The admin's token with which commands in a gateway's folder log in. It gives no new rights, because whoever
 * owns the data folder can add an admin. It stays out of backups.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** This is the name of both the token and its file. */
export const LOCAL_TOKEN = "local-commands";

/** Returns undefined if there is none, or if it belongs to another account. */
export function readLocalToken(data: string): string | undefined {
  try {
    return readFileSync(join(data, LOCAL_TOKEN), "utf8").trim() || undefined;
  } catch {
    return undefined;
  }
}
