import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { clusterHealthOf } from "../../../../host/gateway/services/health/checks.ts";
import { memoryLimits, processorLimit } from "../../../../host/io/machine/cgroup.ts";
import { SAMPLE_MS, watchMachine } from "../../../../host/server/machine/machine-resources.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { DEVICE, SerialWorld } from "../../../support/gateway/serial-world.ts";
import { brokerBoard } from "../../../support/mqtt/broker-board.ts";

const states = (changes: readonly { readonly state: string }[]) =>
  changes.map(({ state }) => state).join(" ");

test("a pulled cable is in the history of device and gateway, also after a crash", async () => {
  const world = new SerialWorld();
  await world.open(world.serialOptions());
  await world.powerBoard();
  await world.clock.advance(15_000);
  expect(world.gateway.health()).toMatchObject({ started: true, summary: "ok" });
  world.line.unplug();
  await world.clock.advance(30_000);
  expect(world.gateway.deviceHealth(DEVICE)).toMatchObject({ live: false, ready: false, state: "failed" });
  expect(world.gateway.health().summary).toMatch(/^degraded \(serial\)/);
  world.line.plug();
  await world.clock.advance(30_000);
  world.serial.kill();
  await world.crash("kill", { state: world.state });
  expect(states(world.gateway.healthHistory().gateway)).toBe("ok failed ok degraded ok");
  const { state, history } = world.gateway.deviceHealth(DEVICE);
  expect([state, states(history), history[1]?.reasons]).toEqual([
    "unknown",
    "ok failed ok",
    ["link: offline"],
  ]);
  expect(() => world.gateway.deviceHealth("nobody")).toThrow("no device");
});

test("with a stopped app the gateway does not read ok, and its probes pass", async () => {
  const world = new GatewayWorld();
  await world.open();
  await brokerBoard(world, "pot", "test/fixtures/apps/trap/app.ts");
  await world.clock.advance(50_000);
  expect(world.gateway.deviceHealth("pot")).toMatchObject({
    started: false,
    live: true,
    ready: false,
    state: "degraded",
  });
  expect(world.gateway.health()).toMatchObject({
    live: true,
    ready: true,
    summary: expect.stringMatching(/^\d open alert/),
  });
});

test("a cluster is degraded without one node, and has failed without a lease", () => {
  const of = (gateways: string[], isHeard: boolean) =>
    clusterHealthOf(
      { gateway: "a", gateways, isSettled: true, copies: [{ gateway: "b", isHeard, behindBytes: 0 }] },
      true,
    );
  expect(states([of(["a", "b"], true), of(["a"], false), of([], false)])).toBe("ok degraded failed");
});

test("the machine's figures are the real ones", async () => {
  const clock = new SimulatedClock();
  const watch = await watchMachine(tmpdir(), clock);
  expect(watch.resources().processShare).toBeUndefined();
  await clock.advance(SAMPLE_MS);
  watch.close();
  const { diskFreeBytes, diskBytes = 0, residentBytes = 0, processShare } = watch.resources();
  expect(diskFreeBytes).toBeLessThanOrEqual(diskBytes);
  expect(residentBytes / process.memoryUsage.rss()).toBeCloseTo(1, 0);
  expect(processShare).toBeGreaterThanOrEqual(0);
});

test.for<Record<string, string>>([
  {
    "/proc/self/cgroup": "0::/pod/box\n",
    "pod/box/memory.max": "max\n",
    "pod/box/cpu.max": "max 100000\n",
    "pod/memory.max": "1000\n",
    "pod/memory.current": "990\n",
    "pod/memory.stat": "anon 300\ninactive_file 600\nactive_file 90\n",
    "pod/cpu.max": "50000 100000\n",
    "pod/cpu.stat": "usage_usec 7000000\n",
  },
  {
    "/proc/self/cgroup": "5:memory:/box\n3:cpu,cpuacct:/box\n0::/\n",
    "memory/memory.limit_in_bytes": "9223372036854771712\n",
    "memory/box/memory.limit_in_bytes": "1000\n",
    "memory/box/memory.usage_in_bytes": "990\n",
    "memory/box/memory.stat": "total_inactive_file 600\ntotal_active_file 90\n",
    "cpu/cpu.cfs_quota_us": "50000\n",
    "cpu/cpu.cfs_period_us": "100000\n",
    "cpu/cpuacct.usage": "7000000000\n",
  },
])("a container's limits hold from any group above, and its page cache is free memory (%#)", (files) => {
  const read = (path: string) => files[path.replace("/sys/fs/cgroup/", "")] ?? "";
  expect(memoryLimits(read)).toEqual([{ memoryBytes: 1000, memoryFreeBytes: 700 }]);
  expect(processorLimit(read)).toEqual({ cores: 0.5, usedSeconds: 7 });
  expect([memoryLimits(() => ""), processorLimit(() => "")]).toEqual([[], undefined]);
});
