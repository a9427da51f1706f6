/** `tardi device acl`: the files that make mosquitto enforce the same rules. */
import { chownSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { EMPTY_ACCESS } from "../../gateway/access/access-file.ts";
import { aclFile, passwordFile } from "../../gateway/access/acl.ts";
import { readAccess } from "../../server/setup/access.ts";
import { print, printJson } from "../../terminal/output.ts";

const OWNER_ONLY = 0o600;

export function mosquittoFiles(options: {
  readonly data: string;
  readonly site: string;
  readonly acl: string;
  readonly passwords?: string;
  /** User name of the gateway at mosquitto. */
  readonly gateway: string;
  readonly json?: boolean;
}): void {
  const { data, site, acl, passwords, gateway, json } = options;
  const access = readAccess(data) ?? EMPTY_ACCESS;
  writeFor(acl, aclFile(site, { gateway }, access));
  if (passwords !== undefined) writeFor(passwords, passwordFile(access));
  if (json) return printJson({ acl, passwords });
  print(`Written: ${[acl, passwords].filter((path) => path !== undefined).join(", ")}.`);
  print(
    "In mosquitto.conf, set allow_anonymous false, acl_file and password_file. Then add the gateway's password with",
  );
  print(`mosquitto_passwd for the user ${gateway}, and reload mosquitto (SIGHUP) after each change.`);
}

/**
 * A file that is there keeps its owner. Of a new one that root writes it is mosquitto's own account, which
 * reads it.
 */
function writeFor(path: string, text: string): void {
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
