/** The real gateway and API on a simulated clock, for a browser to look at. */
import { setTimeout as sleep } from "node:timers/promises";
import { startApi } from "../../../host/api/server.ts";
import type { GatewayOptions } from "../../../host/gateway/assembly/gateway.ts";
import { openDashboards } from "../../../host/gateway/services/dashboards/dashboards.ts";
import { createMetrics } from "../../../host/observe/metrics.ts";
import { observeService } from "../../../host/observe/service-metrics.ts";
import { type TestPeople, testAccess } from "../gateway/access.ts";
import { GatewayWorld } from "../gateway/gateway-world.ts";
import { quietLogger } from "../quiet.ts";

const STEP_MS = 20;

export interface ServedOptions {
  readonly people?: TestPeople;
  readonly gateway?: Partial<GatewayOptions>;
}

/** Once `populate` has added the devices, time passes by itself, at the usual pace. */
export async function serveWorld(
  populate: (world: GatewayWorld) => Promise<void>,
  options: ServedOptions = {},
) {
  const world = new GatewayWorld();
  const { clock } = world;
  const metrics = createMetrics({ clock });
  const gateway = await world.open({
    meter: metrics.meter,
    log: { segmentBytes: 1024 * 1024 },
    ...options.gateway,
    features: [
      async (host) => ({ ...(await openDashboards(undefined)(host)), declaredAs: "dashboards" }),
      ...(options.gateway?.features ?? []),
    ],
  });
  observeService(metrics, gateway);
  await populate(world);
  const listen = (port: number) =>
    startApi({
      ...testAccess(clock, options.people),
      port,
      service: gateway,
      operations: gateway.operations,
      meter: metrics.meter,
      metrics: metrics.metricsText,
      clock,
      logger: quietLogger,
    });
  let api = await listen(0);
  const { port } = api;
  let passing = Promise.resolve();
  const pass = (ms: number): Promise<void> => {
    passing = passing.then(() => clock.advance(ms));
    return passing;
  };
  let isOpen = true;
  const running = (async () => {
    while (isOpen) await Promise.all([pass(STEP_MS), sleep(STEP_MS)]);
  })();
  return {
    url: `http://127.0.0.1:${port}/`,
    port,
    world,
    gateway,
    clock,
    pass,
    /** The new server knows none of the log-ins. */
    restartApi: async (meanwhile: () => Promise<unknown>): Promise<void> => {
      await api.close();
      await meanwhile();
      api = await listen(port);
    },
    close: async (): Promise<void> => {
      await api.close();
      isOpen = false;
      await running;
      await world.settle(gateway.close());
    },
  };
}
