/** `tardi test`: scenario files against their apps, for a desk and for CI. */
import { globSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { systemClock } from "../../io/clock.ts";
import { dim, green, print, printJson, red } from "../../terminal/output.ts";
import { buildFirmware, type Firmware, type FirmwareOptions } from "../../testing/firmware.ts";
import { junitOf, type ScenarioResult } from "../../testing/junit.ts";
import { readScenario, runScenario } from "../../testing/scenario.ts";
import type { Parts } from "../../testing/wiring.ts";

export interface TestOptions extends FirmwareOptions {
  readonly app?: string;
  /** Virtual seconds. */
  readonly timeout: number;
  readonly junit?: string;
  readonly json?: boolean;
}

const LINES_SHOWN = 10;

/** Resolves with the exit code. A scenario that cannot be read keeps no other from running. */
export async function testCommand(paths: readonly string[], options: TestOptions): Promise<number> {
  const { junit, json } = options;
  // `--junit a.test.yaml`, by somebody who takes the option for a switch.
  if (junit !== undefined && /\.ya?ml$/i.test(junit))
    throw new TardigradeError("ARGUMENT", `--junit would overwrite ${junit}; name a file such as junit.xml.`);
  const clock = systemClock();
  const built = new Map<string, Promise<Firmware<Parts>>>();
  const results: ScenarioResult[] = [];
  for (const file of new Set((paths.length === 0 ? ["."] : paths).flatMap(scenariosAt))) {
    const beganMs = clock.monotonicMs();
    const outcome = await run(file, options, built);
    const result = { file, ...outcome, seconds: (clock.monotonicMs() - beganMs) / 1000 };
    results.push(result);
    if (!json) show(result);
  }
  if (junit !== undefined) {
    mkdirSync(dirname(junit), { recursive: true });
    writeFileSync(junit, junitOf(results));
  }
  const failed = results.filter(({ failure, error }) => (failure ?? error) !== undefined).length;
  if (json) printJson(results);
  else print(`${results.length - failed} passed, ${failed} failed.`);
  return failed === 0 ? 0 : 1;
}

function scenariosAt(path: string): readonly string[] {
  if (/\.[jt]s$/.test(path))
    throw new TardigradeError(
      "ARGUMENT",
      `${path} is not a scenario: name a YAML file. Give an app with --app, and run TypeScript tests with Vitest.`,
    );
  if (!statSync(path).isDirectory()) return [path];
  const exclude = (name: string) => basename(name) === "node_modules";
  const found = globSync("**/*.test.{yaml,yml}", { cwd: path, exclude });
  if (found.length > 0) return found.sort().map((name) => join(path, name));
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `There is no *.test.yaml below "${path}". Name a scenario, or write one: docs/guides/firmware-tests.md.`,
  );
}

async function run(
  file: string,
  options: TestOptions,
  built: Map<string, Promise<Firmware<Parts>>>,
): Promise<Omit<ScenarioResult, "file" | "seconds">> {
  let name = file;
  try {
    const scenario = readScenario(file, options);
    name = scenario.name;
    const firmware = built.get(scenario.app) ?? buildFirmware(scenario.app, options);
    built.set(scenario.app, firmware);
    return { name, ...(await runScenario(scenario, await (await firmware).start(), options.timeout * 1000)) };
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    return { name, error: error.message, output: "" };
  }
}

function show({ name, failure, error, output }: ScenarioResult): void {
  const problem = failure ?? error;
  if (problem === undefined) return print(`${green("✓")} ${name}`);
  print(`${red("✗")} ${name}\n  ${problem}`);
  for (const line of output.split("\n").filter(Boolean).slice(-LINES_SHOWN)) print(dim(`  | ${line}`));
}
