/** The analysis that a release carries, so that a gateway can show and compare it at once. */
import { isTardigradeError } from "../../../protocols/error.ts";
import type { ReleasedApp } from "../release/build.ts";
import { readRelease, writeBuilds } from "../release/file.ts";
import type { SigningKey } from "../release/keys.ts";
import { inspect, type Overview } from "./inspect.ts";
import { GAVE_UP, type Limits } from "./reach.ts";

/**
 * The author waits for this analysis, so it has fewer steps than `tardi inspect`. A million steps take one to four
 * seconds.
 */
const LIMITS: Limits = {
  setupSteps: 6_000_000,
  longSetupSteps: 200_000,
  steps: 1_000_000,
  inexactSteps: 400_000,
};
const LOOKS_CLOSER = "`tardi inspect FILE` takes more time, and may find out more.";

/** Adds the analysis to each build, and compresses the file well. `key` must be the one that has signed it. */
export async function withAnalysis(file: Uint8Array, key: SigningKey): Promise<Uint8Array<ArrayBuffer>> {
  const builds = [];
  for (const build of readRelease(file).builds)
    builds.push({ ...build, analysis: Buffer.from(JSON.stringify(await analyse(build.app))) });
  return writeBuilds(builds, key, "small");
}

/** An app that cannot be analysed may still be released. Its overview has no entries, and its doubts say why. */
export async function analyse(app: ReleasedApp, limits: Limits = LIMITS): Promise<Overview> {
  const { name, version } = app.manifest;
  try {
    const { entries, flows, doubts } = await inspect(app, limits);
    const isOutline = doubts.includes(GAVE_UP);
    return {
      name,
      version,
      entries: entries.map(({ name, touches, stackBytes, cycles }) => ({
        name,
        touches,
        stackBytes,
        cycles,
      })),
      flows,
      doubts: isOutline ? [...doubts, LOOKS_CLOSER] : doubts,
      isOutline,
    };
  } catch (error) {
    if (!isTardigradeError(error) || !error.code.startsWith("BUILD_")) throw error;
    return {
      name,
      version,
      entries: [],
      flows: [],
      doubts: ["This app was too large to analyse when it was released, so nothing is listed.", LOOKS_CLOSER],
    };
  }
}
