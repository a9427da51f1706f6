/** Routes of health over time, of a device's health, and of recovery. */
import type { FastifyInstance } from "fastify";
import type { Static } from "typebox";
import { ANONYMOUS, nameOf } from "../gateway/access/principal.ts";
import { RecoveryPatch } from "../gateway/requests/bodies.ts";
import { DeviceHealth, HealthHistory, Recovery } from "./health-schemas.ts";
import { DeviceParams, NoQuery } from "./request-schemas.ts";
import { doc, type RouteOptions } from "./routes.ts";

export function addHealthRoutes(
  app: FastifyInstance,
  { service, identity }: Pick<RouteOptions, "service" | "identity">,
): void {
  const plain = (...described: Parameters<typeof doc>) => ({ ...doc(...described), querystring: NoQuery });
  app.get(
    "/api/health/history",
    { schema: plain("getHealthHistory", "Changes of health, the newest first", HealthHistory) },
    () => service.healthHistory(),
  );
  app.get<{ Params: DeviceParams }>(
    "/api/devices/:id/health",
    {
      schema: {
        ...plain("getDeviceHealth", "A device's checks and their history", DeviceHealth),
        params: DeviceParams,
      },
    },
    ({ params }) => service.deviceHealth(params.id),
  );
  app.get(
    "/api/recovery",
    { schema: plain("getRecovery", "What the gateway repaired by itself, and what it may", Recovery) },
    () => service.recovery(),
  );
  app.patch<{ Body: Static<typeof RecoveryPatch> }>(
    "/api/recovery",
    {
      schema: {
        ...plain("switchRecovery", "Switches restarts on or off; answers when that is durable", Recovery),
        body: RecoveryPatch,
      },
    },
    (request) => service.switchRecovery({ ...request.body, by: nameOf(identity.of(request) ?? ANONYMOUS) }),
  );
}
