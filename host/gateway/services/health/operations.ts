/** The operations that tell how the gateway and its devices are. */

import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import { NoFields, OfDevice } from "../../../model/operations/schema-parts.ts";
import { DeviceHealth, Health, HealthHistory, Info } from "../../../model/schemas/health.ts";

export const OPERATIONS = [
  operation({
    summary: "Returns information about the gateway, its log and its totals",
    role: "viewer",
    input: NoFields,
    output: Info,
    mqtt: { verb: "info" },
    http: { method: "GET", path: "/api/info", id: "getInfo" },
    handle: (_input, { service }) => service.info(),
  }),
  operation({
    summary: "Returns the result of each health check",
    role: "viewer",
    input: NoFields,
    output: Health,
    mqtt: { verb: "health" },
    http: { method: "GET", path: "/api/health", id: "getHealth" },
    handle: (_input, { service }) => service.health(),
  }),
  operation({
    summary: "Lists changes in health status, newest first",
    role: "viewer",
    input: NoFields,
    output: HealthHistory,
    mqtt: { verb: "health/history" },
    http: { method: "GET", path: "/api/health/history", id: "getHealthHistory" },
    handle: (_input, { service }) => service.healthHistory(),
  }),
  operation({
    summary: "Returns a device's health checks and their history",
    role: "viewer",
    limited: "device",
    input: OfDevice,
    output: DeviceHealth,
    mqtt: { verb: "device/health" },
    http: { method: "GET", path: "/api/devices/:id/health", id: "getDeviceHealth" },
    atOwner: AT_OWNER,
    handle: ({ device }, { service }) => service.deviceHealth(device),
  }),
] as const;
