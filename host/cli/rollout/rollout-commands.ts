/** `tardi update` and `tardi rollout`. */

import { TardigradeError } from "../../../protocols/error.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import { releaseFileOf } from "../../client/release-argument.ts";
import { followRollout, uploadRelease } from "../../client/rollout-client.ts";
import { isTimeZone, zoneOffsetMs } from "../../core/time-zone.ts";
import { systemClock } from "../../io/clock.ts";
import type { RolloutAction, RolloutRequest, RolloutView } from "../../model/service/rollouts.ts";
import { oneLine } from "../../observe/alert-text.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";
import { rolloutProgress, rolloutText } from "../../terminal/rollout-text.ts";
import { siteOptionsOf } from "../arguments.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

interface UpdateOptions extends SiteOptions, Pick<RolloutRequest, "waves" | "metric" | "hours" | "force"> {
  /** Seconds, both. */
  readonly watch?: number;
  readonly patience?: number;
  readonly failures?: number;
  readonly detach?: boolean;
  readonly siteHours?: { readonly from: string; readonly to: string };
}

/** The gateway first compares the release with what the devices run. */
const START_MS = 20_000;

/** Resolves to the exit code: 0 when every device has it. */
export async function updateCommand(
  { target, release }: RolloutRequest,
  options: UpdateOptions,
): Promise<number> {
  const { waves, metric, hours, siteHours, force, watch, patience, failures, json } = options;
  if (target.endsWith(".wasm"))
    throw new TardigradeError(
      "ARGUMENT",
      `Give the device before the release: tardi update ${release} ${target}`,
    );
  const file = await releaseFileOf(release);
  const bridge = await BridgeClient.open(options, true);
  try {
    let rollout = await bridge.request(
      "rollout/start",
      {
        release: file === undefined ? release : (await uploadRelease(bridge, file)).id,
        target,
        waves,
        metric,
        hours: siteHours ? { ...siteHours, zone: (await bridge.request("history/metrics")).timeZone } : hours,
        force,
        failuresMax: failures,
        watchMs: watch && watch * 1000,
        patienceMs: patience && patience * 1000,
      },
      { timeoutMs: START_MS },
    );
    if (hours !== undefined && !json) await noteHoursAtSite(bridge, hours);
    if (!options.detach) {
      if (!json)
        note(
          `Rollout ${rollout.id} has started, and continues even if you stop this command. ` +
            `Use \`${nextStep`tardi rollout ${siteOptionsOf(options)}`}\` to show, pause or revert it.`,
        );
      const show = rolloutProgress();
      for await (rollout of followRollout(bridge, rollout.id)) if (!json) show(rollout);
    }
    printRollout(rollout, options);
    return options.detach || (rollout.state === "done" && rollout.problems.length === 0) ? 0 : 1;
  } finally {
    await bridge.close();
  }
}

export async function steerCommand(id: number, action: RolloutAction, options: SiteOptions): Promise<void> {
  printRollout(
    await withBridge(options, (bridge) => bridge.request("rollout/steer", { id, action })),
    options,
  );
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
  print(table(["release", "firmware", "boards", "devices"], rows));
  for (const rollout of view.rollouts) print(`\n${rolloutText(rollout)}`);
}

/** The hours are those of this computer, which can be far from the site. */
async function noteHoursAtSite(
  bridge: BridgeClient,
  hours: NonNullable<RolloutRequest["hours"]>,
): Promise<void> {
  // An older gateway does not name its zone.
  const site = await bridge.request("history/metrics", {}).catch(() => undefined);
  const text = site && hoursElsewhere(hours, site.timeZone, systemClock().wallMs());
  if (text !== undefined) note(text);
}

/** Says what a rollout's hours are on the site's clocks, or returns undefined if those show the same. */
function hoursElsewhere(
  { from, to, zone }: NonNullable<RolloutRequest["hours"]>,
  siteZone: string,
  nowMs: number,
): string | undefined {
  const aheadMs = isTimeZone(siteZone) ? zoneOffsetMs(siteZone, nowMs) - zoneOffsetMs(zone, nowMs) : 0;
  if (aheadMs === 0) return undefined;
  const atSite = (time: string): string =>
    new Date(Date.parse(`2000-01-01T${time}Z`) + aheadMs).toISOString().slice(11, 16);
  return `The hours ${from}-${to} are those of this computer, in ${zone}. At the site, in ${siteZone}, that is ${atSite(from)}-${atSite(to)}.`;
}

function printRollout(rollout: RolloutView, { json }: SiteOptions): void {
  if (json) printJson(rollout);
  else print(rolloutText(rollout));
}
