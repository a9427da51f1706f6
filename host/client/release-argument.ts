/** Reads the release that somebody has named by its file or by its id. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { readRelease } from "../../boards/toolchain/release/file.ts";

/** Returns the checked contents of the file, or undefined for the id of a release that the site has. */
export async function releaseFileOf(release: string): Promise<Uint8Array | undefined> {
  const file = /^[0-9a-f]{12}$/.test(release) && !existsSync(release) ? undefined : await readFile(release);
  if (file !== undefined) readRelease(file);
  return file;
}
