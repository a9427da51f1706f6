/** Windows ignores the modes of files. What is private needs an access list there, which new files inherit. */
import { spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { userInfo } from "node:os";
import { join, resolve } from "node:path";

/** The system and the administrators. Their names depend on the language of Windows, but these ids do not. */
const ALWAYS_ALLOWED = ["*S-1-5-18", "*S-1-5-32-544"];
/** A folder's new list has to reach every file in it. */
const WAIT_MS = 120_000;

/**
 * Leaves a file or a folder to this account, the system and the administrators. It removes only inherited rights, so
 * an account that was given access on purpose keeps it. It warns if that fails, as it may on FAT or a share.
 */
export function restrictOnWindows(
  path: string,
  warn: (text: string) => void = (text) => process.emitWarning(text),
): void {
  if (process.platform !== "win32") return;
  const id = /S-1-\d+(?:-\d+)+(?="\s*$)/.exec(run("whoami.exe", ["/user", "/fo", "csv", "/nh"]) ?? "")?.[0];
  const rights = statSync(path).isDirectory() ? "(OI)(CI)F" : "F";
  const grants = [id ? `*${id}` : userInfo().username, ...ALWAYS_ALLOWED].map((who) => `${who}:${rights}`);
  if (run("icacls.exe", [resolve(path), "/inheritance:r", "/grant:r", ...grants]) === undefined)
    warn(`icacls has failed, so other accounts may read ${resolve(path)}. Use a local NTFS disk.`);
}

/** Returns the program's output, or undefined if it fails. The search path may have Git's whoami. */
function run(program: string, args: readonly string[]): string | undefined {
  const path = join(process.env.SystemRoot ?? "C:\\Windows", "System32", program);
  const { status, stdout } = spawnSync(path, args, { encoding: "utf8", timeout: WAIT_MS, windowsHide: true });
  return status === 0 ? stdout : undefined;
}
