/**
 * Sends each save of an app to a real board, as a signed update through its gateway. The board keeps a save only
 * if it runs and reaches the gateway, so a mistake cannot cut the board off.
 */

import { dirname, resolve } from "node:path";
import { readManifest } from "../../boards/toolchain/manifest.ts";
import { checkRevisionIsChosen } from "../../boards/toolchain/revisions.ts";
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import type { BridgeClient } from "../client/bridge-client.ts";
import { followRollout, uploadRelease } from "../client/rollout-client.ts";
import { systemClock } from "../io/clock.ts";
import type { RolloutView } from "../model/service/rollouts.ts";
import type { Ending } from "../terminal/ending.ts";
import { buildRelease } from "./release/release-file.ts";
import { SourceWatch } from "./source-watch.ts";

/** The board takes the next save only after its trial, so that is as short as a gateway allows. */
const SETTLE_S = 1;
const WATCH_MS = 1000;
/** A board needs some of this to join its network again. */
const TRIAL_S = 120;

export interface SaveOptions {
  readonly device: string;
  /** The file of the signing key. */
  readonly key: string;
  onWarning(text: string): void;
}

/** A save ends in a rollout that has finished, or in an error. */
export type SentSave = { readonly isFirst: boolean; readonly beganMs: number } & (
  | { readonly rollout: RolloutView }
  | { readonly error: TardigradeError }
);

/** Yields the outcome of the first build and then of each save, until `ending` is over. */
export async function* sentSaves(
  path: string,
  bridge: BridgeClient,
  options: SaveOptions,
  ending: Ending,
): AsyncGenerator<SentSave> {
  const watch = new SourceWatch();
  try {
    for (let isFirst = true; !ending.isOver; isFirst = false) {
      const beganMs = systemClock().monotonicMs();
      watch.clear();
      for (const file of [resolve(path), resolve(dirname(path), "app.json")]) watch.add(file);
      yield await send(path, bridge, options, watch, ending).then(
        (rollout) => ({ isFirst, beganMs, rollout }),
        (error: unknown) => {
          // At first, only a mistake in the source is something that the next save can repair.
          if (!isTardigradeError(error) || (isFirst && !error.code.startsWith("BUILD_"))) throw error;
          return { isFirst, beganMs, error };
        },
      );
      await Promise.race([watch.changed, ending.over]);
    }
  } finally {
    watch.clear();
  }
}

async function send(
  path: string,
  bridge: BridgeClient,
  { device, key, onWarning }: SaveOptions,
  watch: SourceWatch,
  ending: Ending,
): Promise<RolloutView> {
  const { app, board, firmware, revision: reported } = await bridge.request("device", { device });
  if (firmware === undefined)
    throw new TardigradeError(
      "UPDATE_UNSUPPORTED",
      `${device} takes no updates, or has not connected yet. Flash it once with --trust release.pub.`,
    );
  const manifest = readManifest(path);
  const revision = manifest.revision ?? reported;
  if (revision === undefined) checkRevisionIsChosen(manifest);
  const { file, release, warnings } = await buildRelease(path, {
    key,
    board: [board],
    revision,
    sequence: Math.max(Math.floor(systemClock().wallMs() / 1000), firmware.sequence + 1),
    settle: SETTLE_S,
    trial: TRIAL_S,
    beforeRead: watch.add,
  });
  warnings.forEach(onWarning);
  if (release.name !== app)
    throw new TardigradeError(
      "ARGUMENT",
      `${device} runs ${app}, not ${release.name}. If it is the right board, replace its app once with \`tardi update --force\`.`,
    );
  const { id } = await uploadRelease(bridge, file);
  // A save may add a capability, which a rollout otherwise refuses.
  const request = { release: id, target: device, force: true, watchMs: WATCH_MS, patienceMs: 1000 * TRIAL_S };
  let rollout = await bridge.request("rollout/start", request, { timeoutMs: 1000 * TRIAL_S });
  for await (rollout of followRollout(bridge, rollout.id))
    if (ending.isOver || rollout.state === "paused") break;
  // A rollout that stays open would refuse the next save.
  return rollout.state === "paused"
    ? bridge.request("rollout/steer", { id: rollout.id, action: "revert" })
    : rollout;
}
