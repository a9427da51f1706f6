/** Releases and devices of a few fields, and the lines of their plan. */
import { type PlanTerms, planOf } from "../../../host/gateway/services/rollouts/plan/plan.ts";
import type { Unit } from "../../../host/gateway/services/rollouts/plan/unit.ts";
import type { KeptRelease } from "../../../host/model/service/rollouts.ts";
import type { BuildNeeds } from "../../../protocols/release-needs.ts";

export const FIRMWARE = { keyId: "key", sequence: 1, isOnTrial: false };
export const UNIT: Unit = {
  id: "a",
  app: "lift",
  version: "1.0.0",
  board: "pico",
  firmware: FIRMWARE,
  pins: [],
};
const build = (given: Partial<BuildNeeds>): BuildNeeds => ({
  pins: [],
  saved: [],
  checksSavedValues: true,
  ...given,
});
export const releaseOf = (sequence: number, ...builds: Partial<BuildNeeds>[]): KeptRelease => ({
  id: `r${sequence}`,
  name: "lift",
  version: `1.${sequence}.0`,
  sequence,
  key: "key",
  nextKey: "key",
  isFinal: false,
  boards: ["pico"],
  capabilities: ["pins"],
  ...(builds.length > 0 && { needs: builds.map(build) }),
});
export const plan = (units: readonly Partial<Unit>[], terms: Partial<PlanTerms>) =>
  planOf(
    units.map((unit) => ({ ...UNIT, ...unit })),
    { release: releaseOf(5, {}), kept: [], target: "tag:all", ...terms },
  );
/** Each finding is a line with its kind, its text and its first detail. */
export const linesOf = (unit: Partial<Unit>, terms: Partial<PlanTerms>): string =>
  plan([unit], terms)
    .view.findings.map(({ kind, text, devices }) => `${kind}: ${text} ${devices[0]?.detail ?? ""}`.trim())
    .join("\n");

export const set = (start: number | string): Partial<Unit> => ({ reported: { start }, desired: { start } });
