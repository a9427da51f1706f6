/** Writes a file that only mosquitto may read. */
import { chownSync, existsSync, readFileSync, writeFileSync } from "node:fs";

const OWNER_ONLY = 0o600;

/**
 * A file that is there keeps its owner. Of a new one that root writes it is mosquitto's own account, which
 * reads it.
 */
export function writeForMosquitto(path: string, text: string): void {
  const isNew = !existsSync(path);
  writeFileSync(path, text, { mode: OWNER_ONLY });
  const account = isNew && process.getuid?.() === 0 ? accountOf("mosquitto") : undefined;
  if (account !== undefined) chownSync(path, account.user, account.group);
}

function accountOf(name: string): { readonly user: number; readonly group: number } | undefined {
  const accounts = existsSync("/etc/passwd") ? readFileSync("/etc/passwd", "utf8") : "";
  const [, user, group] = new RegExp(`^${name}:[^:]*:(\\d+):(\\d+):`, "m").exec(accounts) ?? [];
  return user === undefined ? undefined : { user: Number(user), group: Number(group) };
}
