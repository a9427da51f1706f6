/** The events that are also published over MQTT, with their topics below `tardi/{site}/`. */
import type { GatewayEvent } from "./service.ts";

export const EVENT_TOPICS = {
  event: "{device}/event",
  restart: "{device}/restart",
  health: "{device}/health-change",
  // The uplink has `bridge/alert`, and may use the same broker.
  alert: "bridge/alert-change",
  rollout: "bridge/rollout-change",
} as const satisfies Partial<Record<GatewayEvent["type"], string>>;

/** `bridge/crashes` leaves out the older ones. The request `crashes` has all. */
export const LISTED_CRASHES_MAX = 100;
