/**
 * A simulated site optimizes the app of each update, which takes many seconds. The files made here have a draft, for
 * tests that do not need that.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { buildForTest } from "../../../boards/toolchain/test-build.ts";
import { KEY } from "./releases.ts";

/** Returns the path of a release for the virtual board. The file is removed after the test. */
export async function draftRelease(version: string, app: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-draft-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const built = await buildForTest(app);
  const versioned = { ...built, manifest: { ...built.manifest, version } };
  const file = join(folder, "release.wasm");
  writeFileSync(file, await makeRelease(versioned, { key: KEY, sequence: 1, boards: ["virtual"] }));
  return file;
}
