/** The health of a device and of a cluster, and the history of it. */
import { expect, test } from "vitest";
import type { Applied } from "../../../../host/gateway/data/state/apply-message.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import {
  clusterHealthOf,
  deviceHealthOf,
  healthSummary,
} from "../../../../host/gateway/services/health/checks.ts";
import { health } from "../../../../host/gateway/services/health/health.ts";
import type { DeviceSummary } from "../../../../host/model/service/devices.ts";
import type { Health } from "../../../../host/model/service/health.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { settle } from "../../../support/manual-clock.ts";
import { codeOf, FakeClock, fake, range } from "../../../support/small-fakes.ts";

const online = (resources: object) => deviceHealthOf(fake<DeviceSummary>({ state: "online", resources }));

test.each([
  [{ stackUsedBytes: 90, stackBytes: 100 }, "stack", true, "90 % used"],
  [{ stackBytes: 1 }, "stack", true, "0 % used"],
  [{ heapUsedBytes: 91, heapBytes: 100 }, "heap", false, "91 % used"],
  [{ heapBytes: 1 }, "heap", true, "0 % used"],
  [{ outboxShare: 1 }, "outbox", false, "100 % used"],
  [{ missedTimerCalls: 2 }, "timers", true, "2 calls missed since the app started"],
  [{ temperatureC: 85 }, "temperature", true, "85 °C"],
  [{ temperatureC: 86 }, "temperature", false, "86 °C"],
  [{ signalDbm: -84 }, "signal", true, "-84 dBm"],
  [{ signalDbm: -85 }, "signal", false, "-85 dBm"],
])("the resources %j give one check", (resources, name, ok, detail) => {
  const { checks, state } = online(resources);
  expect([checks.slice(2), state]).toEqual([[{ name, ok, detail }], ok ? "ok" : "degraded"]);
});

test("a device is ready if it is online and its app runs", () => {
  expect(online({})).toMatchObject({ started: true, live: true, ready: true });
  expect(deviceHealthOf(fake<DeviceSummary>({ state: "online", stopped: "APP_TRAP" }))).toMatchObject({
    ready: false,
    state: "degraded",
    checks: [{ detail: "online" }, { detail: "stopped with APP_TRAP" }],
  });
  expect(
    deviceHealthOf(fake<DeviceSummary>({ state: "offline", resources: { signalDbm: -99 } })),
  ).toMatchObject({ ready: false, state: "failed", checks: [{}, {}] });
  expect(deviceHealthOf({ state: "unknown", servedBy: "2" })).toMatchObject({
    state: "unknown",
    checks: [{ detail: "its owner, the node 2, has not reported it" }, {}],
  });
});

test.each([
  [{ isHeard: true }, true, "5 bytes behind"],
  [{ isHeard: true, lacksHistory: true }, false, "still fetching history"],
  [{ isHeard: true, differs: true }, false, "its history differs from another node's"],
  [{ isHeard: false, differs: true }, false, "unreachable"],
])("the replica %j has its check", (copy, ok, detail) => {
  const { checks, ready } = clusterHealthOf(
    fake({
      gateway: "1",
      gateways: ["1"],
      isSettled: true,
      copies: [{ gateway: "2", behindBytes: 5, ...copy }],
    }),
    true,
  );
  expect([checks[2], ready]).toEqual([{ name: "box 2", ok, detail }, true]);
});

test("a summary names what is not well", () => {
  const well = fake<Health>({ started: true, state: "ok", checks: [] });
  const cluster = clusterHealthOf(fake({ gateway: "1", gateways: [], isSettled: true }), false);
  expect(cluster.ready).toBe(false);
  expect([healthSummary(well, well, 0), healthSummary(well, undefined, 1)]).toEqual(["ok", "1 open alert"]);
  expect(healthSummary({ ...well, started: false, state: "degraded" }, cluster, 2)).toBe(
    "starting; degraded; cluster failed (lease); 2 open alerts",
  );
});

function site() {
  const now = { device: { state: "online" } as Partial<DeviceSummary> | undefined, live: true };
  const host = fake<GatewayHost>({
    state: memoryState(),
    clock: new FakeClock(3),
    events: { emit: () => undefined },
    queries: {
      device: () => now.device,
      health: () => ({ live: now.live, state: "ok", checks: [], cluster: { state: "degraded", checks: [] } }),
      alerts: () => [{ devices: ["pot"] }, { devices: ["pot"], clearedMs: 1 }, { devices: ["pan"] }, {}],
    },
  });
  return { now, host, feature: health(host) };
}

test("a device's history has its last 50 changes of state or reason, as its own node saw them", () => {
  const { now, feature } = site();
  const see = (device: Partial<DeviceSummary> | undefined, type = "resources") => {
    now.device = device;
    feature.applied?.([{ type, row: newRow("pot") } as Applied]);
  };
  const hot = (temperatureC: number) => fake<DeviceSummary>({ state: "online", resources: { temperatureC } });
  see(hot(90), "hello");
  see(hot(95));
  see({ state: "unknown" });
  see({ state: "offline", servedBy: "2" });
  see({ state: "offline" }, "readings");
  expect(feature.answers.deviceHealth("pot")).toMatchObject({
    openAlerts: 1,
    history: [{ timeMs: 3, state: "degraded", reasons: ["temperature: 90 °C"] }],
  });
  for (const at of range(60)) see(hot(at % 2 ? 90 : 20));
  expect(feature.answers.deviceHealth("pot").history).toHaveLength(50);
  see(undefined, "edited");
  expect(codeOf(() => feature.answers.deviceHealth("pot"))).toBe("DEVICE_UNKNOWN");
  now.device = hot(20);
  expect(feature.answers.deviceHealth("pot").history).toEqual([]);
});

test.each([
  ["crash", ["ok", "failed", "ok"]],
  ["stop", ["ok", "stopped", "ok"]],
  ["failure", ["ok", "stopped", "failed", "ok"]],
])("the gateway's history shows a %s after the next start", async (end, states) => {
  const { now, host, feature } = site();
  feature.tick?.();
  await settle();
  now.live = end !== "failure";
  if (end !== "crash") await feature.close?.();
  const { gateway, cluster } = health(host).answers.healthHistory();
  expect([gateway.map(({ state }) => state), cluster.length]).toEqual([states, 1]);
});
