/** Finds scenario files, runs each against its app or site, and saves the results as JUnit XML. */
import { globSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { systemClock } from "../../../io/clock.ts";
import { buildFirmware, type Firmware, type FirmwareOptions } from "../firmware/firmware.ts";
import type { ProfiledFirmware } from "../firmware/profiled-firmware.ts";
import type { Parts } from "../firmware/wiring.ts";
import { readYaml } from "../firmware/yaml-entry.ts";
import { SimulationError } from "../site/world.ts";
import { junitOf, type ScenarioResult } from "./junit.ts";
import { readScenario, runScenario } from "./scenario.ts";

export interface ScenarioOptions extends Pick<FirmwareOptions, "board"> {
  readonly optimized?: boolean;
  readonly app?: string;
  /** Virtual seconds. */
  readonly timeout: number;
  /** Runs each scenario on an emulated Pico, and writes its profile next to it. */
  readonly profile?: boolean;
}

type Built = Firmware<Parts> | ProfiledFirmware;

/** A scenario that cannot be read keeps no other from running. */
export async function runScenarioFiles(
  paths: readonly string[],
  options: ScenarioOptions,
  onResult?: (result: ScenarioResult) => void,
): Promise<readonly ScenarioResult[]> {
  const clock = systemClock();
  const built = new Map<string, Promise<Built>>();
  const results: ScenarioResult[] = [];
  for (const file of new Set(paths.length === 0 ? scenariosBelow(".") : paths.flatMap(scenariosAt))) {
    const beganMs = clock.monotonicMs();
    const outcome = await run(file, options, built);
    const result = { file, ...outcome, seconds: (clock.monotonicMs() - beganMs) / 1000 };
    results.push(result);
    onResult?.(result);
  }
  return results;
}

export function writeJunit(file: string, results: readonly ScenarioResult[]): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, junitOf(results));
}

function scenariosBelow(folder: string): readonly string[] {
  const exclude = (name: string) => basename(name) === "node_modules";
  const found = globSync("**/*.test.{yaml,yml}", { cwd: folder, exclude });
  return found.sort().map((name) => join(folder, name));
}

/** A project need not have a scenario, but a folder that somebody has named must. */
function scenariosAt(path: string): readonly string[] {
  if (/\.[jt]s$/.test(path))
    throw new TardigradeError(
      "ARGUMENT",
      `${path} is not a scenario: name a YAML file. Give an app with --app, and run TypeScript tests with Vitest.`,
    );
  if (!statSync(path).isDirectory()) return [path];
  const found = scenariosBelow(path);
  if (found.length > 0) return found;
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `There is no *.test.yaml below "${path}". Name a scenario, or write one: docs/reference/testing.md.`,
  );
}

async function run(
  file: string,
  options: ScenarioOptions,
  built: Map<string, Promise<Built>>,
): Promise<Omit<ScenarioResult, "file" | "seconds">> {
  let name = file;
  try {
    const root = readYaml(file);
    if (root.entries("steps: [delay: 1s]").some((entry) => entry.name === "site"))
      return await (await import("./site-scenario.ts")).runSiteScenario(file, root);
    const scenario = readScenario(file, options);
    name = scenario.name;
    const building = built.get(scenario.app) ?? build(scenario.app, options);
    built.set(scenario.app, building);
    const firmware = await building;
    const outcome = await runScenario(scenario, await firmware.start(), options.timeout * 1000);
    if (!("profile" in firmware)) return { name, ...outcome };
    const profile = `${file.replace(/(\.test)?\.ya?ml$/i, "")}.cpuprofile`;
    writeFileSync(profile, JSON.stringify(firmware.profile()));
    return { name, ...outcome, profile };
  } catch (error) {
    if (!isTardigradeError(error) && !(error instanceof SimulationError)) throw error;
    return { name, error: error.message, output: "" };
  }
}

async function build(app: string, { board, profile, optimized = false }: ScenarioOptions): Promise<Built> {
  if (!profile) return buildFirmware(app, { isOptimized: optimized, ...(board && { board }) });
  const { buildProfiledFirmware } = await import("../firmware/profiled-firmware.ts");
  return buildProfiledFirmware(app, board === "pico2" ? board : "pico");
}
