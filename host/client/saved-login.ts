/** The one log-in that `tardi login` remembers. Only its owner can read the file. */
import { existsSync, readFileSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { replacePrivateFile } from "../io/durable-files.ts";
import type { BridgeOptions } from "./bridge-client.ts";

export function loginPath(): string {
  const { TARDIGRADE_LOGIN, XDG_CONFIG_HOME } = process.env;
  return TARDIGRADE_LOGIN || join(XDG_CONFIG_HOME || join(homedir(), ".config"), "tardigrade", "login.json");
}

/** Throws FILE_UNREADABLE, because a command must not go to another gateway instead. */
export function readLogin(): BridgeOptions | undefined {
  const path = loginPath();
  if (!existsSync(path)) return undefined;
  try {
    const login = JSON.parse(readFileSync(path, "utf8")) as BridgeOptions;
    if (typeof login.url !== "string" || typeof login.site !== "string")
      throw new SyntaxError("It names no site.");
    return login;
  } catch (cause) {
    const message = `The log-in in ${path} cannot be read. Run \`tardi login\` again, or \`tardi logout\`.`;
    throw new TardigradeError("FILE_UNREADABLE", message, { cause });
  }
}

export async function saveLogin(login: BridgeOptions): Promise<void> {
  await mkdir(dirname(loginPath()), { recursive: true, mode: 0o700 });
  await replacePrivateFile(loginPath(), Buffer.from(`${JSON.stringify(login, null, 2)}\n`));
}

/** Resolves with whether there was one. */
export async function forgetLogin(): Promise<boolean> {
  const wasThere = existsSync(loginPath());
  await rm(loginPath(), { force: true });
  return wasThere;
}

/** A folder has no log-in for an external broker, but the user may have one. */
export function withSavedLogin(found: BridgeOptions): BridgeOptions {
  const login = found.password === undefined ? readLogin() : undefined;
  return login?.url === found.url ? { ...login, site: found.site } : found;
}
