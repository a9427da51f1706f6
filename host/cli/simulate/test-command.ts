/** `tardi test`: runs scenario files against their apps, or a soak test of each app. */

import { join } from "node:path";
import { revisionPath, revisionPaths } from "../../../boards/toolchain/revisions.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { parseDuration } from "../../simulation/tools/firmware/test-clock.ts";
import { manifestBeside } from "../../simulation/tools/firmware/wiring-file.ts";
import type { ScenarioResult } from "../../simulation/tools/scenarios/junit.ts";
import { runScenarioFiles } from "../../simulation/tools/scenarios/scenario-files.ts";
import { soakFile } from "../../simulation/tools/scenarios/soak-result.ts";
import { checkTestOptions, show, summarize, type TestOptions } from "./test-results.ts";

/** A board reports its missed timer calls every five minutes. */
const SOAK_MS = { min: 600_000, max: 365 * 86_400_000 };

/** Resolves with the exit code. */
export async function testCommand(paths: readonly string[], options: TestOptions): Promise<number> {
  checkTestOptions(options);
  const results =
    options.soak === undefined
      ? await runScenarioFiles(paths, options, options.json ? undefined : show)
      : await soakApps(paths, options);
  return summarize(results, options);
}

async function soakApps(paths: readonly string[], options: TestOptions): Promise<readonly ScenarioResult[]> {
  const { soak = "", board = "virtual", app, json } = options;
  const durationMs = parseDuration(soak);
  if (!(durationMs >= SOAK_MS.min && durationMs <= SOAK_MS.max))
    throw new TardigradeError(
      "ARGUMENT",
      `--soak takes a time from 10m to 365d, such as 30d, not "${soak}".`,
    );
  if (board !== "virtual")
    throw new TardigradeError(
      "ARGUMENT",
      "--soak runs on the virtual board, because an emulator is too slow. Leave out --board.",
    );
  const named = app === undefined ? paths : [app, ...paths];
  if (named.some((path) => /\.ya?ml$/i.test(path)))
    throw new TardigradeError("ARGUMENT", "--soak runs no scenarios. Name an app.ts or its folder.");
  const results: ScenarioResult[] = [];
  const files = (named.length === 0 ? ["."] : named).map((path) =>
    path.endsWith(".ts") ? path : join(path, "app.ts"),
  );
  for (const file of files.flatMap((path) => entriesOf(path, options.revision))) {
    const result = await soakFile(file, durationMs);
    results.push(result);
    if (!json) show(result, { showsOutput: true });
  }
  return results;
}

/** Returns the entry file of each hardware revision that is to be tested. */
function entriesOf(path: string, revision: string | undefined): readonly string[] {
  const manifest = manifestBeside(path);
  const isOpen =
    revision === undefined && manifest?.revisions !== undefined && manifest.revision === undefined;
  return isOpen ? revisionPaths(path) : [revisionPath(path, revision)];
}
