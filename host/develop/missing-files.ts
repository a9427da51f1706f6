/** Adds files to a project without changing any that it has. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Writes those of the files that do not exist yet, and returns their paths. */
export function writeMissingFiles(folder: string, files: Files): string[] {
  const missing = Object.entries(files).filter(([file]) => !existsSync(join(folder, file)));
  for (const [file, text] of missing) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
  return missing.map(([file]) => file);
}

export type Files = Readonly<Record<string, string | Uint8Array>>;
