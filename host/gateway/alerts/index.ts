/** Alerts: the gateway watches for faults, groups them, and notifies receivers. */

import { Type } from "typebox";
import { counter, gauge } from "../../io/metric-rows.ts";
import type { AlertsOptions } from "../../model/alerts/settings.ts";
import { configSection, declareFeature } from "../feature-api/declaration.ts";
import { Alerts, checkAlerts, checkHeartbeat, Heartbeat } from "./config.ts";
import { OPERATIONS } from "./operations.ts";

export const alerts = declareFeature({
  load: async () => (await import("./alerts.ts")).alerts,
  operations: OPERATIONS,
  sections: {
    alerts: configSection({ schema: Alerts, isLive: true, check: checkAlerts }),
    heartbeat: configSection({ schema: Type.Optional(Heartbeat), isLive: true, check: checkHeartbeat }),
  },
  start: async (_, machine: { openAlerts(): Promise<AlertsOptions> }) => ({
    alerts: await machine.openAlerts(),
  }),
  metrics: [
    gauge("tardigrade_alerts_active", "Alerts that are currently open."),
    counter(
      "tardigrade_notifications_total",
      "Attempts to notify an alert receiver, by result: sent, failed or dropped.",
      ["receiver", "outcome"],
    ),
    gauge("tardigrade_apps_stopped", "Devices whose app is stopped because it failed repeatedly."),
  ],
});
