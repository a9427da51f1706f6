/** Shows the state and the progress of a rollout in a terminal. */
import {
  comparisonTitle,
  DEVICE_PHASES,
  type RolloutView,
  remarksOf,
  waveName,
} from "../model/service/rollouts.ts";
import { localTime, oneLine } from "../observe/alert-text.ts";
import { progress } from "./output.ts";
import { findingLines } from "./plan-text.ts";

/** A line for each step, with the counts of its wave. Undefined ends the last line. */
export function rolloutProgress(): (rollout: RolloutView | undefined) => void {
  let step: { readonly title: string; readonly line: ReturnType<typeof progress> } | undefined;
  return (rollout) => {
    if (rollout === undefined) return step?.line.done();
    const title = `${waveName(rollout.wave)}: ${stateText(rollout)}`;
    if (step?.title !== title) {
      step?.line.done();
      step =
        rollout.state === "done" || rollout.state === "reverted"
          ? undefined
          : { title, line: progress(title) };
    }
    step?.line.update(
      oneLine(rollout.reason ?? countsText(rollout.waves[rollout.wave] ?? {}, rollout.state)).slice(0, 60),
    );
  };
}

export function rolloutText(rollout: RolloutView): string {
  const { id, firmware, target, reason = "", waves, problems } = rollout;
  const lines = [
    `Rollout ${id}, ${firmware} to ${target}: ${stateText(rollout)}. ${reason}`,
    ...remarksOf(rollout),
    ...waves.map(
      (counts, wave) => `${waveName(wave, rollout)}: ${countsText(counts, rollout.state) || "no devices"}`,
    ),
    ...problems.filter(({ isLeftOut }) => !isLeftOut).map(({ device, problem }) => `${device}: ${problem}`),
    ...(rollout.failedDevice === undefined
      ? []
      : [`If it has crashed, \`tardi crashes --device ${rollout.failedDevice}\` names the line.`]),
  ];
  const title = comparisonTitle(rollout);
  if (title !== undefined)
    lines.push(title, ...(rollout.comparison?.changes ?? []).map((change) => `- ${change}`));
  return [...lines.map((line) => oneLine(line).trim()), ...findingLines(rollout.leftOut ?? [])].join("\n  ");
}

function stateText({ state, sinceMs, watchMs }: RolloutView): string {
  return state === "watching"
    ? `watching until ${localTime(sinceMs + watchMs, { withSeconds: true })}`
    : state;
}

function countsText(counts: RolloutView["waves"][number], state: RolloutView["state"]): string {
  return DEVICE_PHASES.flatMap((phase) => {
    const label = state === "reverting" && phase === "updated" ? "still to be reverted" : phase;
    return counts[phase] ? `${counts[phase]} ${label}` : [];
  }).join(", ");
}
