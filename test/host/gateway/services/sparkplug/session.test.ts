/** A Sparkplug edge node's connections, with a broker and a log in memory. */
import { expect, test } from "vitest";
import { encodeRecord, type RecordBody } from "../../../../../host/gateway/data/ingest/record.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { decodePayload, encodePayload } from "../../../../../host/gateway/services/sparkplug/payload.ts";
import type { SparkplugOptions } from "../../../../../host/gateway/services/sparkplug/session.ts";
import { sparkplug } from "../../../../../host/gateway/services/sparkplug/sparkplug.ts";
import type { AlertView } from "../../../../../host/model/service/alerts.ts";
import type { DeviceSummary } from "../../../../../host/model/service/devices.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import {
  bytesOf,
  FakeClock,
  fake,
  fakeMonitor,
  hex,
  hexOf,
  opened,
  range,
} from "../../../../support/small-fakes.ts";

const NOW = Date.UTC(2027, 0, 1);
const summary = (id: string, more: Partial<DeviceSummary> = {}) =>
  fake<DeviceSummary>({ id, state: "online", board: "b", app: "a", version: "1", metrics: [], ...more });

function open({
  servers = 1,
  originMs = NOW,
  ...options
}: {
  servers?: number;
  originMs?: number;
  primaryHost?: string;
} = {}) {
  const clock = new FakeClock(originMs);
  const monitor = fakeMonitor();
  const said: string[] = [];
  const payloads: ReturnType<typeof decodePayload>[] = [];
  const handlers = new Map<string, (payload: Uint8Array) => void>();
  const site = {
    isSpokesman: true,
    isSettled: true,
    failure: "",
    applied: 99,
    start: 0,
    devices: [] as DeviceSummary[],
    alerts: [] as AlertView[],
  };
  const records: Uint8Array[] = [];
  const server = (at: number) =>
    fake<SparkplugOptions["servers"][0]>(async () => {
      if (site.failure) throw new Error(site.failure);
      said.push(`connect ${at}`);
      return {
        isOpen: true,
        subscribe: async (topic, handle) => void handlers.set(topic, handle),
        publish: async ({ topic, payload }) => {
          said.push(topic.replace("spBv1.0/g/", ""));
          payloads.push(decodePayload(payload));
        },
        end: async () => void said.push("end"),
      };
    });
  const feature = opened(
    sparkplug(
      { servers: range(servers).map(server), group: "g", node: "n", ...options },
      undefined,
    )(
      fake<GatewayHost>({
        clock,
        monitor,
        state: memoryState(),
        row: newRow,
        time: { isSettled: () => site.isSettled },
        ownership: {
          get isSpokesman() {
            return site.isSpokesman;
          },
        },
        log: {
          get start() {
            return site.start;
          },
          get syncedEnd() {
            return records.length;
          },
          read: async (from) => ({
            records: records.slice(from, from + 2).map((payload, at) => ({ offset: from + at, payload })),
            next: Math.min(records.length, from + 2),
          }),
        },
        projection: {
          get applied() {
            return site.applied;
          },
          runs: { sourceAt: () => undefined },
          interpreter: {
            correctionOf: () => ({ correctionMs: 5 }),
            bootOf: () => ({ originMs: NOW, metrics: [{ name: "t", unit: "" }] }),
          },
        },
        queries: {
          devices: () => site.devices,
          device: (id) => (id === "gone" ? undefined : summary(id)),
          alerts: () => site.alerts,
        },
      }),
    ),
  );
  const log = (device: string, body: RecordBody) =>
    records.push(encodeRecord({ device, stamp: 1n, wallMs: NOW + 1000, body }));
  const reading = (device: string, ...values: number[]) =>
    log(device, {
      type: "message",
      message: {
        kind: "telemetry",
        boot: 1,
        seq: 1,
        uptimeUs: 2000,
        readings: values.map((value) => ({ metric: 0, offsetUs: 0, value })),
      },
    });
  const pass = async (ms: number) => {
    await clock.pass(ms);
    return said.splice(0);
  };
  const host = (state: unknown) =>
    handlers.get("spBv1.0/STATE/scada")?.(bytesOf(typeof state === "string" ? state : JSON.stringify(state)));
  const command = (name: string, booleanValue: boolean) =>
    handlers.get("spBv1.0/g/NCMD/n")?.(encodePayload({ metrics: [{ name, booleanValue }] }));
  return { feature, clock, monitor, site, payloads, log, reading, pass, host, command };
}

test("a node is born with the devices that live, and dies when it closes", async () => {
  const { site, pass, feature } = open();
  site.devices = [
    summary("a"),
    summary("b", { state: "offline" }),
    summary("c", { state: "unknown", servedBy: "2" }),
    summary("d", { servedBy: "2" }),
  ];
  site.alerts = [
    fake<AlertView>({ code: "DEVICE_SILENT", devices: ["d"] }),
    fake<AlertView>({ code: "DEVICE_SILENT", devices: ["c"], clearedMs: 1 }),
    fake<AlertView>({ code: "DISK_FULL", devices: ["c"] }),
  ];
  expect(await pass(0)).toEqual(["connect 0", "NBIRTH/n", "DBIRTH/n/a", "DBIRTH/n/c"]);
  site.devices.shift();
  expect(await pass(100)).toEqual([]);
  feature.presence?.("a", "offline");
  expect([await pass(99), await pass(1)]).toEqual([[], ["DDEATH/n/a"]]);
  site.alerts = [];
  feature.tick?.();
  expect(await pass(100)).toEqual(["DBIRTH/n/d"]);
  void feature.close?.();
  expect(await pass(5000)).toEqual(["NDEATH/n", "end"]);
});

test("a backlog goes out without pauses, up to what the gateway has applied", async () => {
  const { pass, reading, log, site, payloads } = open();
  await pass(0);
  reading("gone", 1);
  reading("a");
  for (const value of [2, 3, 4]) reading("a", value);
  site.applied = 2;
  expect(await pass(200)).toEqual(["DBIRTH/n/a", "DDATA/n/a"]);
  expect(payloads.at(-1)?.metrics).toMatchObject([{ doubleValue: 2, timestamp: NOW + 2 }]);
  site.applied = 99;
  log("a", {
    type: "message",
    message: { kind: "shadow", role: 1, version: 1, entries: [{ key: "on", value: true }] },
  });
  expect(await pass(100)).toEqual(["DDATA/n/a", "DDATA/n/a", "DDEATH/n/a", "DBIRTH/n/a", "DDATA/n/a"]);
  expect(payloads.at(-1)?.metrics).toMatchObject([{ booleanValue: true, timestamp: NOW + 1005 }]);
});

test("readings that retention has deleted are reported", async () => {
  const { pass, site, monitor } = open();
  await pass(0);
  expect(monitor.report).not.toHaveBeenCalled();
  site.start = 1;
  await pass(100);
  expect(monitor.report.mock.calls).toMatchObject([["FORWARD_BLOCKED", { component: "sparkplug" }]]);
});

test("only the command to be born again causes a birth", async () => {
  const { pass, command } = open();
  await pass(0);
  command("Node Control/Rebirth", false);
  command("Node Control/Reboot", true);
  expect(await pass(100)).toEqual([]);
  command("Node Control/Rebirth", true);
  expect(await pass(100)).toEqual(["NBIRTH/n"]);
});

test("a node follows its primary host, and ignores states that are older or damaged", async () => {
  const { pass, host, command } = open({ primaryHost: "scada" });
  expect(await pass(4000)).toEqual(["connect 0"]);
  command("Node Control/Rebirth", true);
  for (const state of [
    "{",
    { online: "yes" },
    { online: true, timestamp: "9" },
    { online: false, timestamp: 5 },
    { online: true, timestamp: 4 },
  ])
    host(state);
  expect(await pass(100)).toEqual([]);
  host({ online: true, timestamp: 5 });
  expect(await pass(100)).toEqual(["NBIRTH/n"]);
  host({ online: true, timestamp: 6 });
  host({ online: false, timestamp: 5 });
  expect(await pass(100)).toEqual([]);
  host({ online: false });
  expect([await pass(2099), await pass(1)]).toEqual([["NDEATH/n", "end"], ["connect 0"]]);
});

test("a node looks for its host at the next broker after three seconds", async () => {
  const { pass, host } = open({ primaryHost: "scada", servers: 2 });
  expect([await pass(3099), await pass(2001)]).toEqual([["connect 0"], ["NDEATH/n", "end", "connect 1"]]);
  host({ online: true });
  expect(await pass(5000)).toEqual(["NBIRTH/n"]);
});

test.each(["isSpokesman", "isSettled"] as const)("a node connects only once %s holds", async (key) => {
  const { pass, site } = open();
  site[key] = false;
  expect(await pass(1999)).toEqual([]);
  site[key] = true;
  expect(await pass(1)).toEqual(["connect 0", "NBIRTH/n"]);
  site.isSpokesman = false;
  expect(await pass(100)).toEqual(["NDEATH/n", "end"]);
});

test.each([
  [{}, "Refused.", "Refused."],
  [{ originMs: 0 }, "", "clock is not set"],
  [{ primaryHost: "scada" }, "", "The host scada is not online."],
])("a minute without a host raises an alert with the reason (%j)", async (options, failure, why) => {
  const { clock, site, feature, monitor } = open(options);
  site.failure = failure;
  await clock.advance(59_999);
  feature.tick?.();
  expect([monitor.raise.mock.calls, monitor.clear.mock.calls]).toEqual([[], [["sparkplug"]]]);
  await clock.advance(1);
  feature.tick?.();
  expect(monitor.raise.mock.calls).toMatchObject([
    ["sparkplug", { code: "FORWARD_BLOCKED", message: expect.stringContaining(why) }],
  ]);
  site.isSpokesman = false;
  feature.tick?.();
  expect(monitor.clear).toHaveBeenCalledTimes(2);
});

test("a node that sends raises no alert", async () => {
  const { clock, feature, monitor } = open();
  await clock.advance(60_000);
  feature.tick?.();
  expect(monitor.raise).not.toHaveBeenCalled();
});

test("a payload has the field numbers of Sparkplug B", () => {
  const properties = { keys: ["k"], values: [{ type: 12, stringValue: "v" }] };
  const metric = {
    name: "n",
    alias: 1,
    timestamp: 2,
    datatype: 10,
    isHistorical: true,
    isNull: false,
    properties,
    longValue: 3,
    doubleValue: 2,
    booleanValue: false,
    stringValue: "s",
  };
  expect(hexOf(encodePayload({ timestamp: 7, metrics: [metric], seq: 0 }))).toBe(
    hexOf(
      hex(
        "0807 1229 0a016e 1001 1802 200a 2801 3800 4a0a 0a016b 1205 080c 420176 5803 690000000000000040 7000 7a0173 1800",
      ),
    ),
  );
  expect(decodePayload(hex("ff"))).toEqual({ metrics: [] });
});
