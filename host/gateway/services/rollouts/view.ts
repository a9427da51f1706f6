/** A rollout as it is shown. */
import { ERRORS } from "../../../../protocols/table.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { PlanFinding } from "../../../model/service/rollout-plan.ts";
import type { DevicePhase, FirmwareView, RolloutView } from "../../../model/service/rollouts.ts";
import { isInHours } from "./policy.ts";
import { isOut, type Report, type Rollout } from "./records.ts";

const NAMED_MAX = 20;
const PROBLEMS_MAX = 20;
/** Of devices for which their wave has stopped waiting. */
const LATE: Partial<Record<DevicePhase, string>> = {
  waiting: "The device was offline and has not received the release.",
  sending: "The device has received only part of the release.",
  held: "The device's app is postponing the update.",
};

interface Known {
  readonly devices: readonly string[];
  readonly reports: ReadonlyMap<string, Report>;
  readonly nowMs: number;
}

export function viewOf(rollout: Rollout, { devices, reports, nowMs }: Known): RolloutView {
  const { id, firmware, target, by, startedMs, state, sinceMs, wave, ends, policy, catchesUp, lateWave } =
    rollout;
  const { hours, watchMs } = policy;
  const waves = ends.map((end, at) => {
    const phases = Map.groupBy(
      devices.slice(ends[at - 1], end),
      (device) => reports.get(device)?.phase ?? "untouched",
    );
    return Object.fromEntries(Array.from(phases, ([phase, { length }]) => [phase, length]));
  });
  const problems = [...reports].flatMap(([device, report]) => {
    const problem = problemOf(report, state);
    return problem === undefined ? [] : { device, problem };
  });
  const isAtWork =
    state === "updating" || state === "reverting" || (state === "watching" && nowMs > sinceMs + watchMs);
  const waitsFor = devices
    .slice(0, ends[wave])
    .filter(
      (device) => reports.get(device)?.settled !== rollout.step && reports.get(device)?.phase !== "reverted",
    );
  const isWaiting = hours !== undefined && state === "updating" && !isInHours(policy, nowMs);
  return {
    ...{ id, firmware, target, by, startedMs, state, sinceMs, watchMs, wave, waves },
    reason: isWaiting
      ? `The rollout continues at ${hours.from} (${hours.zone}).`
      : reasonOf(rollout, reports),
    waveDevices: ends.map((end, at) => devices.slice(ends[at - 1], end).slice(0, NAMED_MAX)),
    ...(state === "paused" && rollout.isAlarming && { isStalled: true }),
    ...(isAtWork && !isWaiting && waitsFor.length > 0 && { waitsFor: waitsFor.slice(0, NAMED_MAX) }),
    ...(rollout.failedDevice !== undefined && { failedDevice: rollout.failedDevice }),
    comparison: rollout.comparison,
    problems: problems.slice(0, PROBLEMS_MAX),
    ...(rollout.ignoresHolds && { ignoresHolds: true }),
    ...(rollout.isKept && { isKept: true }),
    ...(catchesUp !== undefined && { catchesUp }),
    ...(lateWave !== undefined && { lateWave }),
  };
}

/** Returns the plan's findings without the devices that have joined the rollout since, by catching up. */
export function stillLeftOut(planned: readonly PlanFinding[], members: readonly string[]): PlanFinding[] {
  const joined = new Set(members);
  return planned.flatMap((finding) => {
    const devices = finding.devices.filter(({ device }) => !joined.has(device));
    const count = finding.count - (finding.devices.length - devices.length);
    return count === 0 ? [] : { ...finding, count, devices: devices.slice(0, NAMED_MAX) };
  });
}

/** Those devices are problems too, so that no program which knows only `problems` takes the rollout for a success. */
export function withLeftOut(view: RolloutView, leftOut: readonly PlanFinding[]): RolloutView {
  const { leftOut: _former, ...rest } = view;
  const own = view.problems.filter(({ isLeftOut }) => !isLeftOut);
  const problems = leftOut.flatMap(({ text, devices }) =>
    devices.map(({ device }) => ({ device, problem: `It is left out. ${text}`, isLeftOut: true })),
  );
  return {
    ...rest,
    ...(leftOut.length > 0 && { leftOut }),
    problems: [...own, ...problems].slice(0, PROBLEMS_MAX),
  };
}

/** A revert ends even if boards could not go back, so its first line must say that. */
function reasonOf({ state, reason }: Rollout, reports: Known["reports"]): string | undefined {
  const left = [...reports.values()].filter((report) => report.phase !== "reverted" && !isOut(report)).length;
  if (state !== "reverted" || left === 0) return reason;
  return `${reason ?? ""} But ${left === 1 ? "1 device has" : `${left} devices have`} not gone back.`.trim();
}

function problemOf({ phase, settled, problem }: Report, state: Rollout["state"]): string | undefined {
  if (phase === "refused") return `The device refused the release, and is left out. ${problem}`;
  if (phase === "skipped") return problem;
  // Asking again would not help such a board.
  if (problem === ERRORS.UPDATE_NO_WAY_BACK.help) return problem;
  if (state === "reverted" && phase !== "reverted")
    return `${problem ?? "The device was offline, or postponed the rollback."} It may still run the release: revert again later.`;
  return problem ?? (settled === undefined ? undefined : LATE[phase]);
}

/** Counts the boards that take updates and have not installed one, by what they run. */
export function flashedOf(fleet: readonly DeviceSummary[]): NonNullable<FirmwareView["flashed"]> {
  const flashed = fleet.filter(({ firmware }) => firmware?.sequence === 0);
  const groups = Map.groupBy(flashed, ({ app, version }) => `${app} ${version}`);
  return Array.from(groups, ([firmware, { length }]) => ({ firmware, devices: length })).sort(
    (a, b) => b.devices - a.devices,
  );
}
