// @module-tag slow
/** A canary is promoted by itself, and the proxies of a site share their verdicts. */
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import { openCore } from "../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../host/core/core-bytes.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import { systemRandom } from "../../../../host/io/random.ts";
import { CanaryJudge } from "../../../../host/library/proxy/canary.ts";
import { listen } from "../../../../host/library/proxy/listener.ts";
import { PROXY_METRICS } from "../../../../host/library/proxy/metrics.ts";
import { handlerOf, serveCaller } from "../../../../host/library/proxy/requests.ts";
import { shareVerdicts } from "../../../../host/library/proxy/shared-verdicts.ts";
import { Table } from "../../../../host/library/proxy/table.ts";
import { silentLogger as logger } from "../../../../host/observe/logger.ts";
import { createMetrics } from "../../../../host/observe/metrics.ts";
import { MemoryCoordination, MemorySite } from "../../../support/cluster/memory-coordination.ts";
import { ManualClock } from "../../../support/manual-clock.ts";
import { ask, service } from "../../../support/proxy-rig.ts";

const callers = {
  identity: { isRequired: false, byToken: () => undefined },
  access: { byCertificate: () => undefined },
};

/** Returns three proxies of one site. The last has a canary with other settings. */
async function siteWith(status: number) {
  const clock = Object.assign(new ManualClock(), { wallMs: () => 0 });
  const site = new MemorySite(clock);
  const services = [
    { name: "old", urls: [(await service("old")).url] },
    { name: "new", urls: [(await service((_, response) => void response.writeHead(status).end("new"))).url] },
  ];
  const open = async (run: string, percent: number) => {
    const routes = [{ service: "old", canary: { service: "new", percent, promoteAfterMinutes: 1 } }];
    const { proxy = { services: [], routes: [] } } = loadConfig(
      JSON.stringify({ proxy: { services, routes } }),
      "",
    );
    const metrics = createMetrics({ rows: PROXY_METRICS, isRowsOnly: true });
    const parts = {
      core: openCore(readCoreBytes()),
      clock,
      random: systemRandom(),
      logger,
      meter: metrics.meter,
    };
    const verdicts = Object.assign(new Map<string, string>(), { keep: () => undefined });
    const table = new Table(parts, verdicts);
    table.apply(proxy);
    shareVerdicts({ coordination: new MemoryCoordination(site, clock), clock }, run, {
      table,
      verdicts,
      logger,
    });
    const onRequest = handlerOf({ ...parts, table, metrics, callers }, serveCaller);
    const { port, close } = await listen({
      host: "127.0.0.1",
      port: 0,
      reusePort: false,
      trustedProxies: [],
      clock: systemClock(),
      onRequest,
    });
    onTestFinished(() => close().then(() => table.close()));
    /** Returns which versions answered this many requests. */
    return async (count: number): Promise<string> => {
      const texts = new Set<string>();
      for (let sent = 0; sent < count; sent += 1)
        texts.add((await ask({ url: `http://127.0.0.1:${port}` }, "/", { method: "POST" })).text);
      return [...texts].sort().join();
    };
  };
  return { clock, busy: await open("a", 50), quiet: await open("b", 50), other: await open("c", 51) };
}

test("a canary that one node has rolled back gets no request at another", async () => {
  const { clock, busy, quiet, other } = await siteWith(500);
  await busy(20);
  for (let step = 0; step < 100; step += 1) await clock.advance(50);
  expect([await busy(6), await quiet(6), await other(6)]).toEqual(["old", "old", "new,old"]);
});

test("a good canary gets all requests once its time is up", async () => {
  const { clock, busy, quiet, other } = await siteWith(200);
  await busy(204);
  expect(await busy(6)).toBe("new,old");
  await clock.advance(60_000);
  await busy(4);
  for (let step = 0; step < 100; step += 1) await clock.advance(50);
  expect([await busy(6), await quiet(6), await other(6)]).toEqual(["new", "new", "new,old"]);
});

test.each([
  [100, 0, true],
  [99, 0, false],
  [100, 6, false],
])("after %i requests with %i failures, promotion is %s", async (count, failures, isProven) => {
  const clock = new ManualClock();
  const bounds = { percent: 10, errorPercent: 5, slowerTimes: 3, promoteAfterMinutes: 1 };
  const judge = new CanaryJudge({ clock, random: systemRandom() }, bounds);
  for (let at = 0; at < count; at += 1) judge.canary(at < failures, 1);
  await clock.advance(60_000);
  expect(judge.isProven).toBe(isProven);
});
