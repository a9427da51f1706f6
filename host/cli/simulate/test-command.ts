/** `tardi test`: runs scenario files against their apps, or a soak test of each app. */

import { join } from "node:path";
import { revisionPath, revisionPaths } from "../../../boards/toolchain/revisions.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { parseDuration } from "../../simulation/tools/firmware/test-clock.ts";
import { manifestBeside } from "../../simulation/tools/firmware/wiring-file.ts";
import type { ScenarioResult } from "../../simulation/tools/scenarios/junit.ts";
import {
  runScenarioFiles,
  type ScenarioOptions,
  writeJunit,
} from "../../simulation/tools/scenarios/scenario-files.ts";
import { soakFile } from "../../simulation/tools/scenarios/soak-result.ts";
import { dim, green, print, printJson, red } from "../../terminal/output.ts";

export interface TestOptions extends ScenarioOptions {
  readonly soak?: string;
  readonly junit?: string;
  readonly json?: boolean;
}

const LINES_SHOWN = 10;
/** A board reports its missed timer calls every five minutes. */
const SOAK_MS = { min: 600_000, max: 365 * 86_400_000 };

/** Resolves with the exit code. */
export async function testCommand(paths: readonly string[], options: TestOptions): Promise<number> {
  const { junit, json } = options;
  // `--junit a.test.yaml`, by somebody who takes the option for a switch.
  if (junit !== undefined && /\.ya?ml$/i.test(junit))
    throw new TardigradeError("ARGUMENT", `--junit would overwrite ${junit}; name a file such as junit.xml.`);
  if (options.profile && (options.board === "virtual" || options.soak !== undefined))
    throw new TardigradeError(
      "ARGUMENT",
      `--profile counts the cycles of a scenario on an emulated Pico. Leave out ${options.soak === undefined ? "--board virtual" : "--soak"}.`,
    );
  const results =
    options.soak === undefined
      ? await runScenarioFiles(paths, options, json ? undefined : show)
      : await soakApps(paths, options);
  if (junit !== undefined) writeJunit(junit, results);
  const failed = results.filter(({ failure, error }) => (failure ?? error) !== undefined).length;
  if (json) printJson(results);
  else if (results.length === 0) print("No scenario ran, because there is no *.test.yaml below this folder.");
  else print(`${results.length - failed} passed, ${failed} failed.`);
  return failed === 0 ? 0 : 1;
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

function show(
  { name, failure, error, warnings = [], profile, output }: ScenarioResult,
  { showsOutput = false } = {},
): void {
  const problem = failure ?? error;
  print(problem === undefined ? `${green("✓")} ${name}` : `${red("✗")} ${name}\n  ${problem}`);
  for (const warning of warnings) print(`  Warning: ${warning}`);
  if (profile !== undefined) print(`  Profile: ${profile}`);
  if (problem === undefined && !showsOutput) return;
  for (const line of output.split("\n").filter(Boolean).slice(-LINES_SHOWN)) print(dim(`  | ${line}`));
}
