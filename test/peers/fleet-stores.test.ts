// @module-tag release
// @needs postgresql
/** The fleet server with another store for raw readings, which refuses or forgets some of them. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { LineStore } from "../../host/fleet/background/line-protocol.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { installDebianPackages } from "../../scripts/testing/debian.ts";
import { scratchFolder } from "../support/command-line.ts";
import { startFleet, telemetry } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { IS_HUNT } from "../support/tier.ts";
import { until } from "../support/until.ts";
import { ServerProcess } from "../support/uplink/server-process.ts";

const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

async function open(headers = {}) {
  const store = { values: [] as number[], refuses: /^$/, uptimeSeconds: 1000 };
  const server = createServer(async (request, response) => {
    const body = await text(request);
    if (request.url?.startsWith("/metrics"))
      return response.end(`vm_app_uptime_seconds ${store.uptimeSeconds}\n`);
    if (store.refuses.test(body)) return response.writeHead(400).end(`no good: ${request.url}`);
    store.values.push(...[...body.matchAll(/^reading.* value=(\d+)/gm)].map(([, value]) => Number(value)));
    return response.writeHead(204, headers).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const readings = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/write?p=secret` };
  const fleet = await startFleet({ database: await postgres.create(), readings });
  onTestFinished(() => fleet[Symbol.asyncDispose]().then(() => void server.close()));
  return { store, fleet, settle: () => new LineStore(readings, Date.now).settle(fleet.database) };
}

test("while the store refuses everything, nothing is confirmed and the server is not ready", async () => {
  const { store, fleet } = await open();
  const messages = [telemetry("a", 7)];
  store.refuses = /./;
  const isConfirmed = fleet.send("north", messages);
  await until("the server is not ready", async () => {
    expect(isConfirmed()).toBe(false);
    return (await fleet.ask("/readyz")).status === 503;
  });
  store.refuses = /^$/;
  await fleet.deliver("north", messages);
  expect([store.values, (await fleet.ask("/readyz")).status]).toEqual([[7], 200]);
});

test("a reading that the store refuses stays in PostgreSQL, and takes no other with it", async () => {
  const { store, fleet } = await open();
  store.refuses = /value=3 /;
  await fleet.deliver(
    "north",
    [1, 2, 3, 4, 5].map((value) => telemetry(`${value}`, value)),
  );
  expect(store.values.sort()).toEqual([1, 2, 4, 5]);
  expect(await fleet.column("select value from fleet.readings")).toEqual([3]);
  expect(await fleet.column("select reason from fleet.rejected")).toEqual([
    expect.stringContaining("400 (no good: /write)."),
  ]);
});

test("VictoriaMetrics gets again what it has acknowledged just before a restart", async () => {
  const { store, fleet, settle } = await open({ "x-server-hostname": "store" });
  await fleet.deliver("north", [telemetry("saved", 1)]);
  await fleet.column("update fleet.unsaved_lines set written = now() - interval '61 seconds'");
  await fleet.deliver("north", [telemetry("unsaved", 2)]);
  await settle();
  expect(store.values).toEqual([1, 2]);
  Object.assign(store, { values: [], uptimeSeconds: 0 });
  await settle();
  await until("it is written again", () => store.values.length > 0);
  expect(new Set(store.values)).toEqual(new Set([2]));
});

test.runIf(IS_HUNT)(
  "a real VictoriaMetrics that is killed loses no confirmed reading",
  { timeout: 600_000 },
  async () => {
    const [program, port] = ["/usr/bin/victoria-metrics", await freePort()];
    expect(installDebianPackages([{ name: "victoria-metrics", proof: program }])).toBe(true);
    const flags = [
      `-httpListenAddr=127.0.0.1:${port}`,
      `-storageDataPath=${folder}`,
      "-dedup.minScrapeInterval=1ms",
    ];
    await using store = await new ServerProcess([program, ...flags], port).start();
    const [url, nowMs] = [`http://127.0.0.1:${port}`, Date.now()];
    await using fleet = await startFleet({
      database: await postgres.create(),
      readings: { url: `${url}/write` },
    });
    const values = Array.from({ length: 100 }, (_, at) => at);
    await fleet.deliver(
      "north",
      values.map((at) => telemetry(`${at}`, at, nowMs + at)),
    );
    await store.kill();
    await store.start();
    const stored = async () =>
      JSON.parse(await (await fetch(`${url}/api/v1/export?match[]=reading_value`)).text()).values;
    await expect.poll(stored, { timeout: 90_000, interval: 1000 }).toEqual(values);
  },
);
