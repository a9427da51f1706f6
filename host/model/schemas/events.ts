/** The schemas of the live events, which the event stream and the MQTT topics share. */
import { type TObject, type TProperties, Type } from "typebox";
import { Count, oneOf, ShadowValue, TimeMs } from "../operations/schema-parts.ts";
import type { GatewayEvent as Event } from "../service/service.ts";
import { Alert } from "./alerts.ts";
import { Command } from "./commands.ts";
import { Restart } from "./crashes.ts";
import { Device } from "./devices.ts";
import { HealthChange } from "./health.ts";
import { Rollout } from "./rollouts.ts";
import { Shadow } from "./shadows.ts";

const device = Type.String();

function event(title: string, type: Event["type"], properties: TProperties): TObject {
  const offset = Type.Integer({ description: "Position in the node's log, or -1 if the event has none" });
  return Type.Object({ type: oneOf([type]), offset, ...properties }, { title });
}

const ENTRY = {
  device,
  timeMs: TimeMs("When it happened"),
  hlc: Type.String({ description: "Hybrid logical timestamp, in decimal" }),
  hlcFrom: oneOf(["device", "gateway"]),
  severity: Type.String(),
  name: Type.String(),
  text: Type.Optional(Type.String()),
  value: Type.Optional(ShadowValue),
};

export const EVENTS: Readonly<Record<Event["type"], TObject>> = {
  device: event("DeviceEvent", "device", { device: Device }),
  removed: event("RemovedEvent", "removed", { device }),
  readings: event("ReadingsEvent", "readings", {
    device,
    total: Type.Optional(Count),
    readings: Type.Array(
      Type.Object({
        metric: Type.String(),
        unit: Type.Optional(Type.String()),
        timeMs: TimeMs("When it was measured"),
        value: Type.Number(),
      }),
    ),
  }),
  event: event("AppEvent", "event", ENTRY),
  log: event("LogEvent", "log", ENTRY),
  error: event("ErrorEvent", "error", ENTRY),
  restart: event("RestartEvent", "restart", { restart: Restart }),
  health: event("HealthEvent", "health", { device, health: HealthChange }),
  shadow: event("ShadowEvent", "shadow", { shadow: Shadow }),
  command: event("CommandEvent", "command", { command: Command }),
  alert: event("AlertEvent", "alert", { alert: Alert }),
  rollout: event("RolloutEvent", "rollout", { rollout: Rollout }),
};

export const GatewayEvent = {
  title: "GatewayEvent",
  type: "object",
  description: "The JSON of one event. Later versions may add types.",
  oneOf: Object.values(EVENTS),
};
