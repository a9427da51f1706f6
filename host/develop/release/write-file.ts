/** Writes a key or a release where its user has said. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";

export function writeNamedFile(path: string, content: string | Uint8Array, { isSecret = false } = {}): void {
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, isSecret ? { mode: 0o600, flag: "wx", flush: true } : {});
    if (isSecret) restrictOnWindows(path);
  } catch (cause) {
    throw new TardigradeError(
      "ARGUMENT",
      `${path} cannot be written. Choose a folder that you can write to and that has free space.`,
      { cause },
    );
  }
}
