/**
 * Checks and restores the small files of a data folder by their spare copies (io/spare-copies.ts).
 */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { mendText } from "../../io/access-store.ts";
import { BEFORE, DAMAGED, examineFile } from "../../io/spare-copies.ts";
import type { Part } from "./part.ts";

/** Earlier versions wrote these without a copy. Any other file is found by its copy. */
const KNOWN = [
  "access.json",
  "authentication.json",
  "authority.key",
  "settings.json",
  "canaries.json",
  "proxy-key.json",
  "slot",
  "member.json",
  "key.pem",
  "cert.pem",
];

function smallFiles(data: string): string[] {
  return [".", "member"].flatMap((folder) => {
    const names = existsSync(join(data, folder)) ? readdirSync(join(data, folder)) : [];
    // The data folder may be the user's own, with keys of other programs in it.
    const isKnown = (name: string): boolean =>
      KNOWN.includes(name) && (folder !== "." || !name.endsWith(".pem"));
    return names
      .filter((name) => isKnown(name) || names.includes(`.${name}.spare`) || names.includes(name + BEFORE))
      .map((name) => join(folder, name));
  });
}

/** Never rejects, because whoever needs a file that cannot be read or written reports that better. */
export async function mendSmallFiles(data: string): Promise<void> {
  try {
    for (const name of smallFiles(data))
      if (examineFile(join(data, name)).is !== "intact") await mendText(join(data, name));
  } catch {
    return;
  }
}

/** Lists the files that are damaged, or that were and whose evidence nobody has deleted yet. */
export function damagedSmallFiles(data: string): Part[] {
  return smallFiles(data).flatMap((part): Part[] => {
    const path = join(data, part);
    const of = (found: string, remedy: string): Part[] => [{ part, isWhole: false, found, remedy }];
    if (existsSync(path + DAMAGED))
      return of(
        "it was restored from its spare copy, and nothing is lost",
        `check the disk, and then delete ${part}${DAMAGED}`,
      );
    if (existsSync(path + BEFORE))
      return of(
        "one bit of it has changed",
        `if you edited it, delete ${part}${BEFORE}; otherwise move that file over it`,
      );
    return "spare" in examineFile(path)
      ? of("it differs from its spare copy", "start the gateway, which checks and restores it")
      : [];
  });
}
