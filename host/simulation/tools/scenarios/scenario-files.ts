/** Finds scenario files, and runs each against its app or site. */

import { globSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { revisionPath } from "../../../../boards/toolchain/revisions.ts";
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { systemClock } from "../../../io/clock.ts";
import { buildFirmware, buildRelease, type Firmware, type FirmwareOptions } from "../firmware/firmware.ts";
import type { ProfiledFirmware } from "../firmware/profiled-firmware.ts";
import type { Parts } from "../firmware/wiring.ts";
import { readYaml } from "../firmware/yaml-entry.ts";
import { SimulationError } from "../site/world.ts";
import type { ScenarioResult } from "./junit.ts";
import { readScenario, runScenario, type Scenario } from "./scenario.ts";

export interface ScenarioOptions extends Pick<FirmwareOptions, "board" | "revision"> {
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
    for (const revision of revisionsOf(file, options)) {
      const beganMs = clock.monotonicMs();
      const outcome = await run(file, { ...options, revision }, built);
      const result = { file, ...outcome, seconds: (clock.monotonicMs() - beganMs) / 1000 };
      results.push(result);
      onResult?.(result);
    }
  }
  return results;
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

/** A scenario runs once for each hardware revision of its app, unless it or the command names one. */
function revisionsOf(file: string, options: ScenarioOptions): readonly (string | undefined)[] {
  if (options.revision !== undefined) return [options.revision];
  try {
    const { revisions } = readScenario(file, options);
    return revisions.length > 0 ? revisions : [undefined];
  } catch {
    // It is a site's scenario, or its run reports what is wrong.
    return [undefined];
  }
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
    const { revision, hasUpdates } = scenario;
    name = revision === undefined ? scenario.name : `${scenario.name} (revision ${revision})`;
    const firmwareAt = (app: string): Promise<Built> => {
      const key = JSON.stringify([app, revision, hasUpdates]);
      const building = built.get(key) ?? build(app, scenario, options);
      built.set(key, building);
      return building;
    };
    // A scenario with updates gets all its firmware from buildRelease().
    const releaseAt = (app: string) => firmwareAt(app) as ReturnType<typeof buildRelease<Parts>>;
    const firmware = await firmwareAt(scenario.app);
    const outcome = await runScenario(scenario, await firmware.start(), options.timeout * 1000, releaseAt);
    if (!("profile" in firmware)) return { name, ...outcome };
    const profile = `${file.replace(/(\.test)?\.ya?ml$/i, "")}${revision === undefined ? "" : `-${revision}`}.cpuprofile`;
    writeFileSync(profile, JSON.stringify(firmware.profile()));
    return { name, ...outcome, profile };
  } catch (error) {
    if (!isTardigradeError(error) && !(error instanceof SimulationError)) throw error;
    return { name, error: error.message, output: "" };
  }
}

async function build(
  app: string,
  { revision, hasUpdates }: Scenario,
  { board, profile, optimized = false }: ScenarioOptions,
): Promise<Built> {
  const options = {
    isOptimized: optimized,
    ...(revision !== undefined && { revision }),
    ...(board && { board }),
  };
  if (hasUpdates || app.endsWith(".wasm")) {
    if (profile) throw new TardigradeError("ARGUMENT", "--profile cannot follow a release or an update.");
    return buildRelease(app, options);
  }
  if (!profile) return buildFirmware(app, options);
  const { buildProfiledFirmware } = await import("../firmware/profiled-firmware.ts");
  return buildProfiledFirmware(revisionPath(app, revision), board === "pico2" ? board : "pico");
}
