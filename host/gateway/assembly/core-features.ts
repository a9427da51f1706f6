/**
 * The features that every gateway has, also one that `openGateway()` opens without a configuration file. What
 * they declare is in feature-list.ts.
 */

import { alerts } from "../alerts/alerts.ts";
import { commands } from "../control/commands/open-commands.ts";
import { outputs } from "../control/outputs/outputs.ts";
import { shadows } from "../control/shadows/shadows.ts";
import { enrolment } from "../devices/enrolment/enrolment.ts";
import { apply } from "../services/apply/apply.ts";
import { bridge } from "../services/bridge/bridge.ts";
import { consumption } from "../services/consumption/consumption.ts";
import { deviceEvents } from "../services/devices/device-events.ts";
import { deviceTopics } from "../services/devices/device-topics.ts";
import { fleetGeneration } from "../services/fleet-rules/fleet-generation.ts";
import { fleetRules } from "../services/fleet-rules/fleet-rules.ts";
import { forwarding } from "../services/forwarding/forwarding.ts";
import { groups } from "../services/groups/groups.ts";
import { health } from "../services/health/health.ts";
import { insight } from "../services/insight/insight.ts";
import { recovery } from "../services/recovery/recovery.ts";
import { reports } from "../services/reports/reports.ts";
import { rollouts } from "../services/rollouts/rollouts.ts";
import { traces } from "../services/traces/traces.ts";
import { updates } from "../services/updates/updates.ts";
import { maintenance } from "../services/upkeep/maintenance.ts";
import type { Layers } from "./layers.ts";
import type { GatewayOptions } from "./options.ts";

/**
 * Returns them in the order in which they hear of what happens; they close in reverse. The return type is
 * inferred, so that the compiler can check that together they implement the gateway's whole service.
 */
export function featuresOf(options: GatewayOptions, { limits, supervisor, sealedLinks }: Layers) {
  const { forwarder, share, audit, refusesAdminRequests = false } = options;
  const fromFleet = fleetRules(options);
  return [
    traces,
    deviceTopics({ intervalMs: limits.stateIntervalMs }),
    fromFleet.feature,
    fleetGeneration(options),
    alerts(fromFleet.alerts, options.machine),
    outputs,
    shadows,
    commands({ isShared: share !== undefined }),
    updates,
    groups,
    apply(options.transactions),
    rollouts(options.transactions, options.releases),
    enrolment(sealedLinks),
    health,
    consumption,
    reports,
    insight(options.insight),
    recovery(supervisor),
    deviceEvents,
    bridge({ audit, refusesAdminRequests }),
    ...(options.features ?? []),
    // It reports on the features above and passes requests to them, so they must be open while it is.
    ...(forwarder === undefined ? [] : [forwarding({ ...forwarder, logBytesMax: limits.logBytesMax })]),
    maintenance(limits, options),
  ] as const;
}
