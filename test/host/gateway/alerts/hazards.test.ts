/** A leak raises an alert however the sensor words it, also on a device that is out of service. */
import { expect, test } from "vitest";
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
