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
    { schema: plain("getHealthHistory", "Lists changes in health status, newest first", HealthHistory) },
    () => service.healthHistory(),
  );
  app.get<{ Params: DeviceParams }>(
    "/api/devices/:id/health",
    {
      schema: {
        ...plain("getDeviceHealth", "Returns a device's health checks and their history", DeviceHealth),
        params: DeviceParams,
      },
    },
    ({ params }) => service.deviceHealth(params.id),
  );
  app.get(
    "/api/recovery",
    {
      schema: plain(
        "getRecovery",
        "Lists the automatic recovery actions that were taken, and which kinds are enabled",
        Recovery,
      ),
    },
    () => service.recovery(),
  );
  app.patch<{ Body: Static<typeof RecoveryPatch> }>(
    "/api/recovery",
    {
      schema: {
        ...plain(
          "switchRecovery",
          "Turns automatic restarts on or off, and responds once the change is on disk",
          Recovery,
        ),
        body: RecoveryPatch,
      },
    },
    (request) => service.switchRecovery({ ...request.body, by: nameOf(identity.of(request) ?? ANONYMOUS) }),
  );
}
