/** Outputs as a feature of the gateway. README.md explains the design. */
import { dueWhile } from "../../../io/every.ts";
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { OutputService } from "../../../model/service/outputs.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { Feature } from "../../feature-api/feature.ts";
import type { AlertParts } from "../alert-parts.ts";
import { raiseOutputAlerts } from "./output-alerts.ts";
import { override, release } from "./people.ts";
import { PowerLoss } from "./power-loss.ts";
import { Reconciler } from "./reconciler.ts";
import { SharedSettings } from "./shared-settings.ts";
import { resetTrips } from "./trips.ts";
import { undeliveredOf, viewsOf } from "./views.ts";

/** The doubts of this time are raised together, without waiting for the next tick. */
const DOUBTS_MS = 1000;

export const outputs: Feature<keyof OutputService> = async (host) => {
  const powerLoss = new PowerLoss(host, (host.serviceOf("alerts") as AlertParts | undefined)?.lastAliveMs);
  const reconciler = new Reconciler(host, powerLoss);
  const alarms = new NamedAlarms(host.clock);
  const raiseDoubts = (): void => {
    const alerts = host.serviceOf("alerts") as AlertParts | undefined;
    if (alerts === undefined) return;
    raiseOutputAlerts(reconciler, alerts);
    alerts.alerting.step();
  };
  reconciler.book.onDoubt = () => alarms.once("doubts", DOUBTS_MS, raiseDoubts);
  const shared = new SharedSettings(reconciler);
  const views: OutputService["outputs"] = (device) =>
    shared.credited(reconciler.rowOf(device), viewsOf(reconciler.open(device)));
  const applied = (isOwn: boolean) => (records: readonly Applied[]) => {
    reconciler.applied(records, isOwn);
    shared.applied(records);
  };
  await powerLoss.open();
  return {
    name: "outputs",
    service: reconciler,
    applied: applied(true),
    copied: applied(false),
    shadow: (device, shadow) => {
      if (shadow.role === 1 && !host.isProxied(device)) reconciler.takeBoardReport(device, shadow);
    },
    greeted: (device) => {
      reconciler.switches.delete(device);
      reconciler.find(device)?.greeted();
    },
    unwelcomed: (device, hello) => {
      reconciler.switches.delete(device);
      reconciler.driven(device)?.greeted(hello);
    },
    keepsAwake: (device) => reconciler.driven(device)?.keepsAwake() ?? false,
    waitingFor: (row) => {
      const settings = undeliveredOf(row).length;
      return settings === 0 ? undefined : { settings };
    },
    handedOver: (device) => void reconciler.switches.delete(device),
    dueMs: () => dueWhile(reconciler.devices.size > 0),
    tick: () => {
      reconciler.tick();
      raiseOutputAlerts(reconciler, host.serviceOf("alerts") as AlertParts);
    },
    answers: {
      outputs: views,
      overrideOutputs: async (device, values, options) => {
        await override(reconciler, device, values, options);
        return views(device);
      },
      resetOutputs: async (device, states) => {
        await resetTrips(reconciler, device, states);
        return views(device);
      },
      releaseOutputs: async (device, states) => {
        await release(reconciler, device, states);
        return views(device);
      },
    },
    close: () => {
      alarms.close();
      shared.close();
      reconciler.close();
      return powerLoss.close();
    },
  };
};
