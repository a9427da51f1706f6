// @module-tag hunt
// @module-tag release
// @needs nginx
/** `tardi proxy` as a process, also under load while its settings, a service and itself change. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { load } from "../../../../bench/proxy/load.ts";
import { PEER_PROCESS, proxySuite } from "../../../../bench/proxy/proxy.ts";
import { Child } from "../../../../bench/support/child.ts";
import { expectRows } from "../../../support/bench-rows.ts";
import { MAIN, run } from "../../../support/processes.ts";
import { ask, placeWith, service } from "../../../support/proxy-rig.ts";
import { byTier } from "../../../support/tier.ts";
import { until } from "../../../support/until.ts";

async function start(args: readonly string[], cwd?: string): Promise<{ child: Child; url: string }> {
  const child = Child.node(args.join(" "), args, cwd);
  onTestFinished(() => child.kill());
  return { child, url: String((await child.next("listening")).url) };
}

test("the command serves, takes up its file at SIGHUP, and ends at SIGTERM", async () => {
  const settings = (url: string) => ({
    services: [{ name: "it", urls: [url] }],
    routes: [{ service: "it" }],
  });
  const place = placeWith(settings((await service("old")).url));
  // As in a folder where no gateway has run yet.
  rmSync(place.data, { recursive: true });
  const proxy = await start([MAIN, "proxy", "--json"], dirname(place.config));
  expect((await ask(proxy, "/")).text).toBe("old");
  place.write(settings((await service("new")).url));
  process.kill(proxy.child.pid, "SIGHUP");
  await until("it counts", async () => (await ask(proxy, "/")).text === "new");
  process.kill(proxy.child.pid, "SIGTERM");
  await until("it has ended", () => proxy.child.obituary !== undefined);
  expect(proxy.child.obituary).toContain("ended by itself (0)");
});

test("reloads, a killed instance and an upgrade fail no request", { timeout: 120_000 }, async () => {
  const instances = [await start([PEER_PROCESS]), await start([PEER_PROCESS])];
  const settings = {
    reusePort: true,
    services: [{ name: "it", urls: instances.map(({ url }) => url) }],
    routes: [{ service: "it" }],
  };
  const place = placeWith(settings);
  const cwd = dirname(place.config);
  const old = await start([MAIN, "proxy", "--json"], cwd);
  let [asked, isOver] = [0, false];
  const goesOn = (): boolean => ++asked > 0 && !isOver;
  const loaded = load(old.url, { connections: 16, goesOn });
  onTestFinished(() => {
    isOver = true;
  });
  const more = (from: number = asked): Promise<void> => until("more requests", () => asked > from + 300);
  for (const limit of byTier({ short: [32], hunt: [8, 32] })) {
    const set = await run(
      process.execPath,
      [MAIN, "config", "set", "proxy.services[0].concurrency", String(limit)],
      { cwd },
    );
    expect(set.code, set.stderr).toBe(0);
    await until("it counts", async () =>
      (await ask(old, "/.tardi/status")).text.includes(`"limit":${limit},`),
    );
    await more();
  }
  await instances[0]?.child.kill();
  await more();
  place.write({ ...settings, port: Number(new URL(old.url).port) });
  await start([MAIN, "proxy", "--json"], cwd);
  await old.child.stop();
  await more();
  isOver = true;
  const { failures, tookMs, connections } = await loaded;
  process.stdout.write(
    `${tookMs.length} requests on ${connections} connections, ${failures.length} failed\n`,
  );
  expect(failures).toEqual([]);
  // Each caller moved once, to the new proxy.
  expect(connections).toBe(32);
});

test("a killed proxy fails only what it held; its twin serves on", { timeout: 120_000 }, async () => {
  const settings = {
    reusePort: true,
    services: [{ name: "it", urls: [(await start([PEER_PROCESS])).url] }],
    routes: [{ service: "it" }],
  };
  const place = placeWith(settings);
  const first = await start([MAIN, "proxy", "--json"], dirname(place.config));
  place.write({ ...settings, port: Number(new URL(first.url).port) });
  await start([MAIN, "proxy", "--json"], dirname(place.config));
  let [asked, endsAt] = [0, Number.POSITIVE_INFINITY];
  onTestFinished(() => {
    endsAt = 0;
  });
  const callers = Array.from({ length: 32 }, () =>
    load(first.url, { connections: 1, goesOn: () => ++asked < endsAt }),
  );
  await until("all are under way", () => asked > 2000);
  await first.child.kill();
  endsAt = asked + 2000;
  const loads = await Promise.all(callers);
  const failures = loads.flatMap((one) => one.failures);
  process.stdout.write(`${asked} requests, ${failures.length} were in the killed proxy\n`);
  expect(failures.filter((failure) => !/ECONNRESET|EPIPE|other side closed/.test(failure))).toEqual([]);
  // Each failure is a connection that died with the process, and those of the twin have none.
  for (const one of loads) expect(one.failures.length).toBeLessThan(Math.max(one.connections, 1));
  expect(loads.filter(({ connections }) => connections === 1).length).toBeGreaterThan(0);
  expect(loads.filter(({ connections }) => connections > 1).length).toBeGreaterThan(0);
});

test("the benchmark, small", { timeout: 120_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-bench-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  expectRows(await proxySuite({ rounds: 1, scale: 0.01, folder, cli: MAIN, say: () => undefined }));
});
