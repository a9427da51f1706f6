/**
 * The features that every gateway has, also one that `openGateway()` opens without a configuration file. What
 * they declare is in feature-list.ts.
 */

import { bridge } from "./bridge/bridge.ts";
import { alerts } from "./features/alerts/alerts.ts";
import { apply } from "./features/apply/apply.ts";
import { commands } from "./features/commands/open-commands.ts";
import { consumption } from "./features/consumption/consumption.ts";
import { deviceEvents } from "./features/devices/device-events.ts";
import { deviceTopics } from "./features/devices/device-topics.ts";
import { enrolment } from "./features/enrolment/enrolment.ts";
import { fleetGeneration } from "./features/fleet-rules/fleet-generation.ts";
import { fleetRules } from "./features/fleet-rules/fleet-rules.ts";
import { forwarding } from "./features/forwarding/forwarding.ts";
import { groups } from "./features/groups/groups.ts";
import { health } from "./features/health/health.ts";
import { insight } from "./features/insight/insight.ts";
import { maintenance } from "./features/maintenance.ts";
import { outputs } from "./features/outputs/outputs.ts";
import { recovery } from "./features/recovery/recovery.ts";
import { reports } from "./features/reports/reports.ts";
import { rollouts } from "./features/rollouts/rollouts.ts";
import { shadows } from "./features/shadows/shadows.ts";
import { traces } from "./features/traces/traces.ts";
import { updates } from "./features/updates/updates.ts";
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
