/**
 * Empty files that say where a data folder has been. `tardi cluster join` reads them to decide what the
 * folder may bring into a site. A backup carries them along.
 */

import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { removeWhenFreeSync } from "../../io/machine/busy-files.ts";
import type { RESTORED_MARK } from "../../model/ports.ts";

/** `restored`: the folder came from a backup. `ran-alone`: its gateway last ran outside any site. */
export type FolderMark = "restored" | "ran-alone" | typeof RESTORED_MARK;

/** The folder inside a data folder into which a restore unpacks. It exists until the restore is complete. */
export const RESTORING = ".restoring";

export function hasMark(data: string, mark: FolderMark): boolean {
  return existsSync(join(data, mark));
}

export function setMark(data: string, mark: FolderMark, isSet = true): void {
  if (isSet === hasMark(data, mark)) return;
  if (isSet) writeFileSync(join(data, mark), "", { mode: 0o600 });
  else removeWhenFreeSync(join(data, mark));
}

/** Throws FILE_UNREADABLE if the folder holds only a part of a backup. */
export function mustNotBeRestoring(data: string): void {
  if (!existsSync(join(data, RESTORING))) return;
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `A restore into ${data} is still running, or was interrupted. Wait for it, or empty the folder and run \`tardi restore\` again.`,
  );
}
