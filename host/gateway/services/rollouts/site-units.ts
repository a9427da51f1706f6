/** Gathers what the gateway knows of its devices for a plan. */
import { matches } from "../../../model/alerts/match.ts";
import type { AutomationService } from "../../../model/service/automations.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { KeptRelease } from "../../../model/service/rollouts.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { runs, type Unit } from "./plan/unit.ts";
import type { RolloutStore } from "./rollout-store.ts";

export type SiteUnit = DeviceSummary & Unit;

export async function unitsOf(
  host: GatewayHost,
  store: RolloutStore,
  devices: readonly DeviceSummary[],
  release: KeptRelease,
): Promise<readonly SiteUnit[]> {
  const confirmed = await confirmedAfter(store, release);
  const savesValues = release.needs?.some(({ saved }) => saved.length > 0) === true;
  const automations = savesValues
    ? (host.serviceOf("automations") as AutomationService | undefined)
    : undefined;
  const setters = automations?.setters() ?? [];
  return devices.map((device) => {
    const { id } = device;
    if (runs(device, release)) return device;
    if (!savesValues) return { ...device, confirmed: confirmed.get(id) };
    const { desired, tables } = host.queries.shadow(id);
    const subject = { ...device, device: id };
    const rules = setters.filter(({ match }) => matches(match, subject));
    return { ...device, confirmed: confirmed.get(id), desired, tables, rules };
  });
}

/** Returns, for each device, the later releases that it has confirmed in the rollouts which the site still lists. */
async function confirmedAfter(
  store: RolloutStore,
  release: KeptRelease,
): Promise<ReadonlyMap<string, number[]>> {
  const confirmed = new Map<string, number[]>();
  for (const rollout of await store.list()) {
    if (rollout.sequence <= release.sequence) continue;
    for (const [device, { updatedMs, after }] of await store.reports(rollout))
      if ((updatedMs ?? after) !== undefined)
        confirmed.set(device, [...(confirmed.get(device) ?? []), rollout.sequence]);
  }
  return confirmed;
}
