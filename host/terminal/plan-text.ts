/** Shows the plan of a rollout in a terminal. */
import {
  FINDING_TITLES,
  isOfAll,
  type PlanFinding,
  planSummary,
  type RolloutPlan,
} from "../model/service/rollout-plan.ts";
import { oneLine } from "../observe/alert-text.ts";

/** `--json` has more of them. */
const NAMED_MAX = 6;
const DETAILS_MAX = 3;

export function planText(plan: RolloutPlan): string {
  const builds = plan.builds.map(({ revision, count, devices }) =>
    oneLine(
      `${revision === undefined ? "To be updated" : `Revision ${revision}`}: ${listed(devices, count, NAMED_MAX)}`,
    ),
  );
  const title = oneLine(`Plan for ${plan.firmware} to ${plan.target}: ${planSummary(plan)}`);
  return [title, ...builds, ...findingLines(plan.findings, plan)].join("\n  ");
}

/** Returns a heading for each kind, and under it each finding with its devices. */
export function findingLines(findings: readonly PlanFinding[], plan?: RolloutPlan): readonly string[] {
  return [...Map.groupBy(findings, ({ kind }) => kind)].flatMap(([kind, all]) => [
    `${FINDING_TITLES[kind]}:`,
    ...all.flatMap((finding) => {
      const { text, count, devices } = finding;
      if (isOfAll(finding, plan)) return `- ${oneLine(text)}`;
      const named = devices.map(({ device, detail }) =>
        detail === undefined ? device : `${device} (${detail})`,
      );
      const max = devices.some(({ detail }) => detail !== undefined) ? DETAILS_MAX : NAMED_MAX;
      return [`- ${oneLine(text)}`, `    ${oneLine(listed(named, count, max))}`];
    }),
  ]);
}

function listed(names: readonly string[], count: number, max: number): string {
  const shown = names.slice(0, max);
  return `${shown.join(", ")}${count > shown.length ? ` and ${count - shown.length} more` : ""}`;
}
