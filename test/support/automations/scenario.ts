/** Plays a scenario as `tardi test` does, from the text of the settings and of the scenario. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runScenarioFiles } from "../../../host/simulation/tools/scenarios/scenario-files.ts";

export interface Played {
  /** Why a step has failed, or why a file was refused. */
  readonly failure: string | undefined;
  readonly warnings: readonly string[];
}

/** `devices` is a YAML map in one line, and each step is one line without its dash. */
export async function playScenario(site: string, devices: string, steps: readonly string[]): Promise<Played> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-scenario-"));
  const file = join(folder, "a.test.yaml");
  try {
    writeFileSync(join(folder, "site.yaml"), site);
    writeFileSync(file, [`site: site.yaml\ndevices: ${devices}\nsteps:`, ...steps].join("\n  - "));
    const [result] = await runScenarioFiles([file], { timeout: 1 });
    return { failure: result?.failure ?? result?.error, warnings: result?.warnings ?? [] };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
