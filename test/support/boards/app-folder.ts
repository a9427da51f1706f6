/** Folders for the apps that tests write. */
import { mkdirSync } from "node:fs";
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
