/** What `tardi test` does before and after its tests, whether it runs once or watches. */
import { TardigradeError } from "../../../protocols/error.ts";
import { type ScenarioResult, writeJunit } from "../../simulation/tools/scenarios/junit.ts";
import type { ScenarioOptions } from "../../simulation/tools/scenarios/scenario-files.ts";
import { dim, green, print, printJson, red } from "../../terminal/output.ts";

export interface TestOptions extends ScenarioOptions {
  readonly soak?: string;
  readonly junit?: string;
  readonly watch?: boolean;
  /** The command that runs the user's own tests. */
  readonly run?: string;
  readonly json?: boolean;
}

const LINES_SHOWN = 10;

export function checkTestOptions(options: TestOptions): void {
  const { junit } = options;
  // `--junit a.test.yaml`, by somebody who takes the option for a switch.
  if (junit !== undefined && /\.ya?ml$/i.test(junit))
    throw new TardigradeError("ARGUMENT", `--junit would overwrite ${junit}; name a file such as junit.xml.`);
  if (options.profile && (options.board === "virtual" || options.soak !== undefined))
    throw new TardigradeError(
      "ARGUMENT",
      `--profile counts the cycles of a scenario on an emulated Pico. Leave out ${options.soak === undefined ? "--board virtual" : "--soak"}.`,
    );
  if (options.run !== undefined && !options.watch)
    throw new TardigradeError(
      "ARGUMENT",
      "--run needs --watch. To run your tests once, run their command itself.",
    );
}

/** Returns the exit code. */
export function summarize(results: readonly ScenarioResult[], { junit, json }: TestOptions): number {
  if (junit !== undefined) writeJunit(junit, results);
  const failed = results.filter(({ failure, error }) => (failure ?? error) !== undefined).length;
  if (json) printJson(results);
  else if (results.length === 0) print("No scenario ran, because there is no *.test.yaml below this folder.");
  else print(`${results.length - failed} passed, ${failed} failed.`);
  return failed === 0 ? 0 : 1;
}

export function show(
  { name, failure, error, warnings = [], costs = [], profile, output }: ScenarioResult,
  { showsOutput = false } = {},
): void {
  const problem = failure ?? error;
  print(problem === undefined ? `${green("✓")} ${name}` : `${red("✗")} ${name}\n  ${problem}`);
  for (const cost of costs) print(cost.table.replaceAll(/^/gm, "  "));
  for (const warning of warnings) print(`  Warning: ${warning}`);
  if (profile !== undefined) print(`  Profile: ${profile}`);
  if (problem === undefined && !showsOutput) return;
  for (const line of output.split("\n").filter(Boolean).slice(-LINES_SHOWN)) print(dim(`  | ${line}`));
}
