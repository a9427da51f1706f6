/** Temporary folders with given files. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";

/** Returns a folder with these files, which is removed when the test has finished. */
export function folderWith(files: Readonly<Record<string, string | Uint8Array>> = {}): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "tardigrade-test-")));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  for (const [path, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), contents);
  }
  return folder;
}

/** Makes such a folder the current one until the test has finished. */
export function enterFolderWith(files: Parameters<typeof folderWith>[0] = {}): string {
  const folder = folderWith(files);
  const home = process.cwd();
  onTestFinished(() => process.chdir(home));
  process.chdir(folder);
  return folder;
}
