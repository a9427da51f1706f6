/** A leak raises an alert however the sensor words it, also on a device that is out of service. */
import { expect, test } from "vitest";
import { parse } from "yaml";
import { AutomatedSite } from "../../../support/automations/site.ts";

const leak = { state: "alarm", class: "moisture" };
const fields = [
  { path: "plain", ...leak },
  { path: "named", ...leak, on: 2, off: "idle" },
  { path: "percent", ...leak, unit: "%" },
  { path: "temperature", metric: "temperature" },
];

async function open(more = {}) {
  const site = await new AutomatedSite({
    "plain.rules": [{ family: "lora", topic: "lora/{device}", fields }],
    "alerts.rules": [{ name: "warm", metric: "temperature", above: 30, forSeconds: 0 }],
    ...more,
  }).open();
  const client = site.addMqttDevice("client");
  await site.pass(2);
  const codesOf = (name: string | number) =>
    site.gateway
      .alerts()
      .flatMap(({ code, devices, clearedMs }) =>
        !clearedMs && devices?.includes(`lora-${name}`) ? code : [],
      )
      .sort();
  const send = (name: string | number, payload: object) => client.publish(`lora/${name}`, payload);
  return { site, send, codesOf };
}

test("each value of a hazard is an alarm, an all-clear, or named as unreadable", async () => {
  const { site, send, codesOf } = await open();
  const plain = (...values: unknown[]) => values.map((value) => ({ plain: value }));
  const cases = Object.entries({
    WATER_LEAK: [...plain(true, 1, "1", "ON", "wet", "leak", "Leak detected", "ALARM"), { named: 2 }],
    "": [...plain(false, 0, "dry", "normal", "no leak", "not detected"), { named: "idle" }, { percent: 1 }],
    HAZARD_UNREADABLE: [...plain(255, "nass"), { named: 3 }],
  }).flatMap(([code, payloads]) => payloads.map((payload) => [payload, code] as const));
  for (const [at, [payload]] of cases.entries()) send(at, payload);
  await site.pass(40);
  expect(cases.map(([payload], at) => [payload, codesOf(at).join()])).toEqual(cases);
});

async function openLora(more = {}) {
  const site = await new AutomatedSite({ "plain.families": ["ttn"], ...more }).open();
  const client = site.addMqttDevice("client");
  await site.pass(2);
  let count = 0;
  const uplink = (name: string, values: object, normalized?: object[]) =>
    client.publish(`v3/farm@ttn/devices/${name}/up`, {
      end_device_ids: { device_id: name, application_ids: { application_id: "farm" } },
      uplink_message: { f_cnt: ++count, decoded_payload: values, normalized_payload: normalized },
    });
  const alertsOf = (name: string) =>
    site.gateway.alerts().filter(({ devices, clearedMs }) => !clearedMs && devices?.includes(`ttn-${name}`));
  return { site, uplink, alertsOf };
}

test("a normalized payload states a leak, also if only one of its probes is wet", async () => {
  const { site, uplink, alertsOf } = await openLora();
  uplink("one", { leakage_status: "leak" }, [{ water: { leak: true } }]);
  uplink("two", {}, [{ water: { leak: false } }, { water: { leak: true } }]);
  uplink("dry", { leakage_status: "normal" }, [{ water: { leak: false } }]);
  await site.pass(40);
  const codes = ["one", "two", "dry"].map((name) => alertsOf(name).map(({ code }) => code));
  expect(codes).toEqual([["WATER_LEAK"], ["WATER_LEAK"], []]);
});

test("a value that looks like a hazard raises a warning, and an error while it may be an alarm", async () => {
  const { site, uplink, alertsOf } = await openLora();
  const cases = Object.entries({
    error: [{ leakage_status: "leak" }, { WATER_LEAK_STATUS: 1 }, { water: "leak" }, { FireAlarm: "Alarm" }],
    warning: [{ WaterLeak_2: "NoLeak" }, { flood: false }, { LPGAlarm: "noalarm" }, { co_alarm: 0 }],
    "": [
      { LeakageCurrent: 1 },
      { WATER_LEAK_TIMES: 1 },
      { floodlight: true },
      { soil_wet: true },
      { gas: 0 },
    ],
  }).flatMap(([severity, payloads]) => payloads.map((payload) => [payload, severity] as const));
  for (const [at, [payload]] of cases.entries()) uplink(`d${at}`, payload);
  await site.pass(40);
  const severityOf = (at: number) => alertsOf(`d${at}`).map(({ severity }) => severity);
  expect(cases.map(([payload], at) => [payload, severityOf(at).join()])).toEqual(cases);
  // Each needs another line, so none shares its alert.
  expect(site.gateway.alerts().filter(({ deviceCount }) => deviceCount !== 1)).toEqual([]);
});

test.each([
  [{ leakage_status: "normal" }, { leakage_status: "leak" }],
  [{ water: "NoLeak" }, { water: "Leak" }],
  [{ WATER_LEAK_STATUS: 0 }, { WATER_LEAK_STATUS: 1 }],
])("the line that the warning gives for %j makes a leak critical", async (dry, wet) => {
  const before = await openLora();
  before.uplink("cellar", dry);
  await before.site.pass(40);
  const [, line = "", key = ""] =
    /add (\{.*?\}) to ([\w.]+)\./.exec(before.alertsOf("cellar")[0]?.advice ?? "") ?? [];
  const { site, uplink, alertsOf } = await openLora({ [key]: [parse(line)] });
  uplink("cellar", dry);
  await site.pass(40);
  expect(alertsOf("cellar")).toEqual([]);
  uplink("cellar", wet);
  await site.pass(40);
  expect(alertsOf("cellar").map(({ severity }) => severity)).toEqual(["critical"]);
});

test("an unreadable value does not end a leak", async () => {
  const { site, send, codesOf } = await open();
  const after = async (plain: unknown) => {
    send("floor", { plain });
    await site.pass(150);
    return codesOf("floor");
  };
  expect(await after(1)).toEqual(["WATER_LEAK"]);
  expect(await after("fault")).toEqual(["HAZARD_UNREADABLE", "WATER_LEAK"]);
  expect(site.openAlerts().join()).toContain('is "fault", which may mean a water leak');
  expect(await after(0)).toEqual([]);
});

test("a device that is out of service raises only its hazards, also after a restart", async () => {
  const { site, send, codesOf } = await open();
  site.world.every(20_000, () => send("tank", { plain: 1, temperature: 35 }));
  const after = async (isOutOfService: boolean) => {
    await site.settle(site.gateway.note("lora-tank", { isOutOfService }));
    await site.pass(150);
    return codesOf("tank");
  };
  await site.pass(60);
  expect(codesOf("tank")).toEqual(["THRESHOLD", "WATER_LEAK"]);
  expect(await after(true)).toEqual(["WATER_LEAK"]);
  site.cutPower(10);
  await site.pass(200);
  expect(codesOf("tank")).toEqual(["WATER_LEAK"]);
  expect(await after(false)).toEqual(["THRESHOLD", "WATER_LEAK"]);
});

test("an interlock over a tag still hears a sensor that is out of service", async () => {
  const interlock = { name: "leak", device: "pump", state: "running", while: 'any(tag("floor").alarm)' };
  const { site, send } = await open({ interlocks: [{ ...interlock, ifUnknown: "release" }] });
  const pump = site.board("pump");
  pump.reported.running = true;
  send("floor", { plain: "normal" });
  await site.pass(5);
  await site.settle(site.gateway.note("lora-floor", { tags: ["floor"], isOutOfService: true }));
  await site.pass(60);
  expect(pump.reported.running).toBe(true);
  send("floor", { plain: "leak" });
  await site.pass(5);
  expect(pump.reported.running).toBe(false);
});
