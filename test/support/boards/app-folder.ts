/** Folders for the apps that tests write. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { digestOf } from "../../../boards/toolchain/cache/cache.ts";

const APPS = join(import.meta.dirname, "../../../build/test-apps");

/**
 * Creates an empty folder, which the caller removes. An app's path is a part of its key in the compile cache,
 * so the name is not random: it depends on `subject`, and on how many such folders are in use.
 */
export function createAppFolder(subject: string, parent = APPS): string {
  mkdirSync(parent, { recursive: true });
  for (let number = 1; ; number += 1) {
    const folder = join(parent, `app-${digestOf([subject]).slice(0, 8)}-${number}`);
    try {
      mkdirSync(folder);
      return folder;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

/** Returns a folder with these files. Every test gets the same one, and so the same build. Nobody removes it. */
export function sharedAppFolder(files: Readonly<Record<string, string>>): string {
  const subject = JSON.stringify(files);
  const folder = join(APPS, `shared-${digestOf([subject]).slice(0, 8)}`);
  if (existsSync(folder)) return folder;
  const draft = createAppFolder(subject);
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(draft, name), text);
    renameSync(draft, folder);
  } catch (error) {
    rmSync(draft, { recursive: true });
    // Another process may have been faster.
    if (!existsSync(folder)) throw error;
  }
  return folder;
}
