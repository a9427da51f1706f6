/** `tardi test`: scenario files against their apps, for a desk and for CI. */
import { TardigradeError } from "../../../protocols/error.ts";
import { dim, green, print, printJson, red } from "../../terminal/output.ts";
import type { ScenarioResult } from "../../testing/junit.ts";
import { runScenarioFiles, type ScenarioOptions, writeJunit } from "../../testing/scenario-files.ts";

export interface TestOptions extends ScenarioOptions {
  readonly junit?: string;
  readonly json?: boolean;
}

const LINES_SHOWN = 10;

/** Resolves with the exit code. */
export async function testCommand(paths: readonly string[], options: TestOptions): Promise<number> {
  const { junit, json } = options;
  // `--junit a.test.yaml`, by somebody who takes the option for a switch.
  if (junit !== undefined && /\.ya?ml$/i.test(junit))
    throw new TardigradeError("ARGUMENT", `--junit would overwrite ${junit}; name a file such as junit.xml.`);
  const results = await runScenarioFiles(paths, options, json ? undefined : show);
  if (junit !== undefined) writeJunit(junit, results);
  const failed = results.filter(({ failure, error }) => (failure ?? error) !== undefined).length;
  if (json) printJson(results);
  else print(`${results.length - failed} passed, ${failed} failed.`);
  return failed === 0 ? 0 : 1;
}

function show({ name, failure, error, output }: ScenarioResult): void {
  const problem = failure ?? error;
  if (problem === undefined) return print(`${green("✓")} ${name}`);
  print(`${red("✗")} ${name}\n  ${problem}`);
  for (const line of output.split("\n").filter(Boolean).slice(-LINES_SHOWN)) print(dim(`  | ${line}`));
}
