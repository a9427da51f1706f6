/**
 * A simulated site optimizes the app of each update, and its gateway analyses two releases to compare them. Each takes
 * many seconds. The files made here have a draft and an empty analysis, for tests that need neither.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Overview } from "../../../boards/toolchain/inspect/inspect.ts";
import { readRelease, writeBuilds } from "../../../boards/toolchain/release/file.ts";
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
  const { builds } = readRelease(
    await makeRelease(versioned, { key: KEY, sequence: 1, boards: ["virtual"] }),
  );
  const overview: Overview = { name: built.manifest.name, version, entries: [], flows: [], doubts: [] };
  const analysis = Buffer.from(JSON.stringify(overview));
  writeFileSync(
    file,
    writeBuilds(
      builds.map((build) => ({ ...build, analysis })),
      KEY,
    ),
  );
  return file;
}
