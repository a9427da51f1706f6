/** `tardi update` and `tardi rollout`. */

import { TardigradeError } from "../../../protocols/error.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import { releaseFileOf } from "../../client/release-argument.ts";
import { followRollout, uploadRelease } from "../../client/rollout-client.ts";
import type { RolloutPlan } from "../../model/service/rollout-plan.ts";
import type {
  RolloutAction,
  RolloutRequest,
  RolloutView,
  SteerOptions,
} from "../../model/service/rollouts.ts";
import { oneLine } from "../../observe/alert-text.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";
import { planText } from "../../terminal/plan-text.ts";
import { rolloutProgress, rolloutText } from "../../terminal/rollout-text.ts";
import { siteOptionsOf } from "../arguments.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

interface UpdateOptions extends SiteOptions, Omit<RolloutRequest, "release" | "target" | "hours"> {
  /** Seconds, both. */
  readonly watch?: number;
  readonly patience?: number;
  readonly failures?: number;
  readonly detach?: boolean;
  readonly dryRun?: boolean;
  readonly siteHours?: { readonly from: string; readonly to: string };
}

/** The gateway first compares the release with what the devices run. */
const START_MS = 20_000;

/** Resolves to the exit code: 0 when every device has it, or would get it. */
export async function updateCommand(
  { target, release }: RolloutRequest,
  options: UpdateOptions,
): Promise<number> {
  const { waves, waveSizes, metric, siteHours, watch, patience, failures, json } = options;
  const { force, skipUnfit, revision, ignoreHolds, keep } = options;
  if (target.endsWith(".wasm"))
    throw new TardigradeError(
      "ARGUMENT",
      `Give the device before the release: tardi update ${release} ${target}`,
    );
  const file = await releaseFileOf(release);
  const bridge = await BridgeClient.open(options, true);
  try {
    const request = {
      release: file === undefined ? release : (await uploadRelease(bridge, file)).id,
      target,
      waves,
      waveSizes,
      metric,
      hours: siteHours && { ...siteHours, zone: (await bridge.request("history/metrics")).timeZone },
      force,
      skipUnfit,
      revision,
      ignoreHolds,
      keep,
      failuresMax: failures,
      watchMs: watch && watch * 1000,
      patienceMs: patience && patience * 1000,
    };
    const askPlan = () => bridge.request("rollout/plan", request, { timeoutMs: START_MS });
    if (options.dryRun) return printPlan(await askPlan(), options);
    if (!json) print(`${planText(await askPlan())}\n`);
    let rollout = await bridge.request("rollout/start", request, { timeoutMs: START_MS });
    if (!options.detach) {
      if (!json)
        note(
          `Rollout ${rollout.id} has started, and continues even if you stop this command. ` +
            `Use \`${nextStep`tardi rollout ${siteOptionsOf(options)}`}\` to show, pause or revert it.`,
        );
      const show = rolloutProgress();
      for await (rollout of followRollout(bridge, rollout.id)) {
        if (rollout.isStalled) break;
        if (!json) show(rollout);
      }
      show(undefined);
    }
    printRollout(rollout, options);
    if (rollout.isStalled && !json) note(stallAdvice(rollout, options));
    return options.detach || (rollout.state === "done" && rollout.problems.length === 0) ? 0 : 1;
  } finally {
    await bridge.close();
  }
}

export async function steerCommand(
  id: number,
  action: RolloutAction,
  options: SiteOptions & SteerOptions,
): Promise<void> {
  const request = { id, action, ...(options.ignoreHolds && { ignoreHolds: true }) };
  printRollout(await withBridge(options, (bridge) => bridge.request("rollout/steer", request)), options);
}

export async function listCommand(options: SiteOptions): Promise<void> {
  const view = await withBridge(options, (bridge) => bridge.request("firmware"));
  if (options.json) return printJson(view);
  if (view.releases.length === 0)
    return print(
      `There is no release yet. Create one with \`${nextStep`tardi release`}\`, and install it with ` +
        `\`${nextStep`tardi update DEVICE RELEASE ${siteOptionsOf(options)}`}\`.`,
    );
  const rows = view.releases.map(({ id, name, version, boards, devices }) => [
    id,
    oneLine(`${name} ${version}`),
    boards.join(", "),
    devices,
  ]);
  const flashed = (view.flashed ?? []).map(({ firmware, devices }) => [
    "(flashed)",
    oneLine(firmware),
    "",
    devices,
  ]);
  print(table(["release", "firmware", "boards", "devices"], [...rows, ...flashed]));
  for (const rollout of view.rollouts) print(`\n${rolloutText(rollout)}`);
}

/** Returns the exit code of a dry run. */
function printPlan(plan: RolloutPlan, { json }: SiteOptions): number {
  if (json) printJson(plan);
  else print(`${planText(plan)}\n${oneLine(plan.refusal ?? "This was a dry run, so nothing was started.")}`);
  return plan.refusal === undefined && plan.leftOut === 0 ? 0 : 1;
}

function stallAdvice({ id }: RolloutView, options: SiteOptions): string {
  const site = siteOptionsOf(options);
  return (
    `When the devices are ready, run \`${nextStep`tardi rollout resume ${id} ${site}`}\`. ` +
    "Add --ignore-holds to restart boards whose apps postpone the update. " +
    `To give up, run \`${nextStep`tardi rollout revert ${id} ${site}`}\`.`
  );
}

function printRollout(rollout: RolloutView, { json }: SiteOptions): void {
  if (json) printJson(rollout);
  else print(rolloutText(rollout));
}
