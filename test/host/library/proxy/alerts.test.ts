/** A proxy's problems become alerts of the gateway that shares its data folder. */
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import { openCore } from "../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../host/core/core-bytes.ts";
import { problemFinder } from "../../../../host/library/proxy/problems.ts";
import type { Traffic } from "../../../../host/library/proxy/settings.ts";
import { Table } from "../../../../host/library/proxy/table.ts";
import { silentLogger as logger } from "../../../../host/observe/logger.ts";
import { silentMeter as meter } from "../../../../host/observe/silent-meter.ts";
import { problemReader, publishProblems } from "../../../../host/server/proxy/problems-file.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

async function gatewayAt(data: string) {
  const world = new GatewayWorld();
  const open = () => world.open({ alerts: { proxyProblems: problemReader(data, world.clock) } });
  await open();
  const after = async (seconds: number) => {
    await world.clock.advance(seconds * 1000);
    return world.gateway
      .alerts()
      .flatMap(({ code, summary, clearedMs }) => (clearedMs === undefined ? [`${code} ${summary}`] : []));
  };
  return { clock: world.clock, after, restart: () => world.settle(world.gateway.close()).then(open) };
}

test("instances that keep failing raise an alert, which grows with the failure and ends with it", async () => {
  const { data } = placeWith({});
  const { clock, after } = await gatewayAt(data);
  const parts = { core: openCore(readCoreBytes()), clock, random: seededRandom(1), meter, logger };
  const table = new Table(parts, { get: () => undefined, set: () => undefined, keep: () => undefined });
  table.apply(loadConfig("proxy: { services: [{ name: cam, failures: 1 }] }", "test").proxy as Traffic);
  const stop = publishProblems(data, problemFinder(table), parts);
  expect(await after(25)).toEqual([]);
  expect(await after(45)).toEqual(["SERVICE_DOWN No node announces the service cam"]);
  table.found(new Map([["cam", [{ url: "http://a.invalid" }, { url: "http://b.invalid" }]]]));
  const [a, b] = table.services.get("cam")?.instances ?? [];
  for (const instance of [a, b]) instance?.prober.close();
  expect(await after(180)).toEqual([]);
  a?.health.onRequest(0, "GET /", "unreachable", 0);
  expect(await after(60)).toEqual(["SERVICE_DEGRADED The service cam keeps failing at http://a.invalid"]);
  b?.health.onRequest(0, "GET /", "unreachable", 0);
  expect(await after(30)).toEqual([expect.stringMatching(/^SERVICE_DOWN .*a.invalid, .*b.invalid/)]);
  stop();
  expect([await after(300), readdirSync(data)]).toEqual([[], []]);
  table.close();
});

test("a dead proxy is reported until another starts, also across a restart of the gateway", async () => {
  const { data } = placeWith({});
  const { clock, after, restart } = await gatewayAt(data);
  // This clock stands still.
  publishProblems(data, () => [], { clock: new SimulatedClock(), logger });
  expect(await after(80)).toEqual([]);
  expect(await after(60)).toEqual(["PROXY_DOWN The proxy has crashed or hangs"]);
  await restart();
  for (let count = 0; count < 12; count += 1) expect(await after(10)).toHaveLength(1);
  publishProblems(data, () => [], { clock, logger });
  expect(await after(300)).toEqual([]);
});

test("a running proxy reports a canary that it has rolled back", async () => {
  const [good, bad] = [
    await service("ok"),
    await service((_, response) => void response.writeHead(500).end()),
  ];
  const place = placeWith({
    services: [
      { name: "old", urls: [good.url] },
      { name: "new", urls: [bad.url] },
    ],
    routes: [{ service: "old", canary: { service: "new", percent: 50 } }],
  });
  const proxy = await proxyAt(place);
  const read = problemReader(place.data, new SimulatedClock());
  await until("the report", async () => Boolean(read()?.length) || !(await ask(proxy, "/")));
  expect(read()).toMatchObject([
    { code: "CANARY_ROLLED_BACK", summary: expect.stringContaining("The canary new of / was rolled back: ") },
  ]);
});
