/** The thread in which `tardi test --watch` runs scenarios. It gets their apps through the compiler's socket. */
import { hasLoadedPartModules } from "../../simulation/tools/firmware/part-modules.ts";
import type { ScenarioResult } from "../../simulation/tools/scenarios/junit.ts";
import { runScenarioFiles, type ScenarioOptions } from "../../simulation/tools/scenarios/scenario-files.ts";
import { serveJobs } from "./job-thread.ts";

export interface ScenarioJob {
  readonly paths: readonly string[];
  readonly options: ScenarioOptions;
}

export interface ScenarioRun {
  readonly results: readonly ScenarioResult[];
  /** Node.js cannot load a module again, so only a new thread sees a change in the user's simulated parts. */
  readonly hasUserCode: boolean;
}

serveJobs<ScenarioJob, ScenarioResult, ScenarioRun>(async ({ paths, options }, report) => ({
  results: await runScenarioFiles(paths, options, report),
  hasUserCode: hasLoadedPartModules(),
}));
