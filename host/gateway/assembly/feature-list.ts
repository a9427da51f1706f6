/**
 * Every feature of the gateway and every source of devices. To add one, import it and add its name.
 */

import { alerts } from "../alerts/index.ts";
import { rulePreview } from "../alerts/rule-preview.ts";
import { appData } from "../control/app-data/index.ts";
import { automations } from "../control/automations/index.ts";
import { commands } from "../control/commands/index.ts";
import { gaps } from "../control/index.ts";
import { outputs } from "../control/outputs/index.ts";
import { replacements } from "../control/replacements/index.ts";
import { shadows } from "../control/shadows/index.ts";
import { enrolment } from "../devices/enrolment/index.ts";
import { firmata } from "../devices/firmata/index.ts";
import { modbus } from "../devices/modbus/index.ts";
import { plain } from "../devices/plain/index.ts";
import type { DeclaredFeature } from "../feature-api/declaration.ts";
import { appTopics } from "../services/app-topics/index.ts";
import { apply } from "../services/apply/index.ts";
import { bridge, eventTopics } from "../services/bridge/index.ts";
import { consumption } from "../services/consumption/index.ts";
import { crashes } from "../services/crashes/index.ts";
import { dashboards } from "../services/dashboards/index.ts";
import { declared } from "../services/declared/index.ts";
import { deviceEvents, devices } from "../services/devices/index.ts";
import { fleetGeneration, fleetRules } from "../services/fleet-rules/index.ts";
import { forwarder, forwarding } from "../services/forwarding/index.ts";
import { groups } from "../services/groups/index.ts";
import { health } from "../services/health/index.ts";
import { historyEdits } from "../services/history-edits/index.ts";
import { insight } from "../services/insight/index.ts";
import { notes } from "../services/notes/index.ts";
import { ownLog } from "../services/own-log/index.ts";
import { recordings } from "../services/recordings/index.ts";
import { recovery } from "../services/recovery/index.ts";
import { registrations } from "../services/registrations/index.ts";
import { reports } from "../services/reports/index.ts";
import { rollouts } from "../services/rollouts/index.ts";
import { savedReports } from "../services/saved-reports/index.ts";
import { sightings } from "../services/sightings/index.ts";
import { sparkplug } from "../services/sparkplug/index.ts";
import { traces } from "../services/traces/index.ts";
import { updates } from "../services/updates/index.ts";
import { upkeep } from "../services/upkeep/index.ts";
import { wifiChanges } from "../services/wifi/index.ts";

export const FEATURES = {
  // Every gateway has these. They open and hear what happens in this order, and they close in reverse.
  traces,
  devices,
  fleetRules,
  fleetGeneration,
  alerts,
  outputs,
  gaps,
  appData,
  replacements,
  shadows,
  commands,
  updates,
  groups,
  apply,
  rollouts,
  recordings,
  crashes,
  enrolment,
  health,
  consumption,
  reports,
  insight,
  recovery,
  deviceEvents,
  eventTopics,
  bridge,
  forwarder,
  upkeep,
  // The configuration starts these, in alphabetical order.
  appTopics,
  automations,
  dashboards,
  declared,
  firmata,
  forwarding,
  historyEdits,
  modbus,
  notes,
  ownLog,
  plain,
  registrations,
  rulePreview,
  savedReports,
  sightings,
  sparkplug,
  wifiChanges,
};

type Declaration = (typeof FEATURES)[keyof typeof FEATURES];
type Start = NonNullable<Declaration["start"]>;

type Needing<Machine> = (parts: never, machine: Machine) => unknown;

/** Everything that the features need of the machine. */
export type MachineServices = Start extends Needing<infer All> ? All : never;
/** A feature that every gateway has. */
export type BuiltIn = Awaited<ReturnType<NonNullable<Declaration["load"]>>>;

/** The features with their names, in alphabetical order. */
export const DECLARED: readonly (readonly [
  string,
  DeclaredFeature<MachineServices, Awaited<ReturnType<Start>>, BuiltIn>,
])[] = Object.entries(FEATURES).sort(([a], [b]) => (a < b ? -1 : 1));

let loading: Promise<{ readonly open: BuiltIn; readonly opensLast: boolean }[]> | undefined;

/**
 * Loads the features that every gateway has. Whoever opens a gateway in virtual time awaits this first, because
 * virtual time does not wait for a module.
 */
export function loadBuiltIns(): NonNullable<typeof loading> {
  const all: readonly Pick<DeclaredFeature<never, unknown, BuiltIn>, "load" | "opensLast">[] =
    Object.values(FEATURES);
  loading ??= Promise.all(
    all.flatMap(({ load, opensLast = false }) => load?.().then((open) => ({ open, opensLast })) ?? []),
  );
  return loading;
}
