/** A switch that has reached its `maxOnMs` is an alert until the trip ends, and staff can end it. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Reconciler } from "./reconciler.ts";

const LOOK_MS = 250;
/** A reset is sent at every fourth look, and given up after five seconds. */
const LOOKS = { perRequest: 4, most: 20 };

/** The findings follow from the stored reports, so neither a restart nor a silent board ends one. */
export function* tripsOf({
  projection,
  ownership,
  meanings,
}: GatewayHost): Generator<readonly [state: string, finding: Finding]> {
  for (const row of projection.rows.values())
    for (const { name, switch: status } of row.reported.states ?? []) {
      if (!status?.isTripped || row.isRemoved || !ownership.serves(row.id)) continue;
      const summary = `The switch "${meanings.ofState(row, name).label ?? name}" of ${nameOf(row)} was on for too long, and stays off`;
      yield [
        name,
        { code: "SWITCH_TRIPPED", device: row.id, summary, ofMany: "have a switch that has tripped" },
      ];
    }
}

/** Resolves when the board reports that none of these switches is tripped. */
export async function resetTrips(
  reconciler: Reconciler,
  id: string,
  states: readonly string[],
): Promise<void> {
  const { host } = reconciler;
  const context = { component: "outputs", device: id };
  host.ownership.mustServe(id);
  const { holds, row } = reconciler.open(id);
  const known = (row.reported.states ?? []).flatMap((one) => (one.switch ? one.name : []));
  const unknown = states.find((state) => !known.includes(state));
  if (unknown !== undefined) {
    const remedy =
      known.length > 0
        ? `It has ${known.join(", ")}.`
        : "If its app is older than this gateway, switch the load off, or cut the board's power.";
    throw new TardigradeError(
      "REQUEST_INVALID",
      `${id} has no switch ${unknown} that can be reset. ${remedy}`,
      { context },
    );
  }
  let open = states;
  for (let look = 0; look < LOOKS.most; look += 1) {
    if (!host.isGone(id)) {
      open = open.filter((state) => holds.statusOf(state)?.isTripped !== false);
      if (open.length === 0) return;
      if (look % LOOKS.perRequest === 0) for (const state of open) holds.request(state, "reset");
    }
    await new Promise<void>((resolve) => host.clock.alarm(LOOK_MS, resolve));
  }
  const message = `${id} has not confirmed the reset of ${open.join(", ")}. Check that it is online, and try again.`;
  throw new TardigradeError("COMMAND_TIMEOUT", message, { context });
}
