/** Gathers what the gateway knows of its devices for a plan. */
import { matches } from "../../../model/alerts/match.ts";
import type { AutomationService } from "../../../model/service/automations.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { KeptRelease } from "../../../model/service/rollouts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isVariable, ownEntries } from "../../data/state/variables.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { runs, type Unit } from "./plan/unit.ts";

export type SiteUnit = DeviceSummary & Unit;

export function unitsOf(
  host: GatewayHost,
  devices: readonly DeviceSummary[],
  release: KeptRelease,
): readonly SiteUnit[] {
  const savesValues = release.needs?.some(({ saved }) => saved.length > 0) === true;
  const automations = savesValues
    ? (host.serviceOf("automations") as AutomationService | undefined)
    : undefined;
  const setters = automations?.setters() ?? [];
  return devices.map((summary) => {
    const { id } = summary;
    const device = withoutVariables(summary, host.row(id));
    if (!savesValues || runs(device, release)) return device;
    const { desired, tables } = host.queries.shadow(id);
    const subject = { ...device, device: id };
    const rules = setters.filter(({ match }) => matches(match, subject));
    return { ...device, desired, tables, rules };
  });
}

/** A variable looks like a setting, but the gateway keeps it, so no update can lose it. */
function withoutVariables(device: DeviceSummary, row: DeviceRow | undefined): DeviceSummary {
  if (row?.reported.variables === undefined) return device;
  const states = device.states?.filter(({ name }) => !isVariable(row.reported, name)) ?? [];
  return { ...device, states, reported: ownEntries(row.reported) };
}
