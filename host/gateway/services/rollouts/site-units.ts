/** Gathers what the gateway knows of its devices for a plan. */
import { matches } from "../../../model/alerts/match.ts";
import type { AutomationService } from "../../../model/service/automations.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { KeptRelease } from "../../../model/service/rollouts.ts";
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
  return devices.map((device) => {
    const { id } = device;
    if (!savesValues || runs(device, release)) return device;
    const { desired, tables } = host.queries.shadow(id);
    const subject = { ...device, device: id };
    const rules = setters.filter(({ match }) => matches(match, subject));
    return { ...device, desired, tables, rules };
  });
}
