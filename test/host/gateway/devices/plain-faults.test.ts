/** Third-party devices whose bridge restarts, whose clock falls back, or whose unit is a setting. */
import { expect, test } from "vitest";
import { influx } from "../../../../host/gateway/devices/plain/families/influx.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { ruleDecoder } from "../../../../host/gateway/devices/plain/rule.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

test("a bridge that is back restores the devices that were offline only because of it", async () => {
  const { say, world } = await openedPlain();
  const names = ["lamp", "lost-before", "lost-meanwhile"];
  const states = () => names.map((name) => world.gateway.device(`zigbee2mqtt-${name}`)?.state);
  for (const name of names) await say(`zigbee2mqtt/${name}`, { state: "ON" });
  await say("zigbee2mqtt/lost-before/availability", "offline");
  for (let count = 0; count < 2; count += 1) await say("zigbee2mqtt/bridge/state", { state: "offline" });
  await say("zigbee2mqtt/lost-meanwhile/availability", "offline");
  expect(states()).toEqual(["offline", "offline", "offline"]);
  await say("zigbee2mqtt/bridge/state", { state: "online" });
  expect(states()).toEqual(["online", "offline", "offline"]);
});

async function leakSensor() {
  const fields = [
    { path: "wet", state: "wet", class: "moisture" },
    { path: "at", time: true as const },
  ];
  const { say, world } = await openedPlain(() => [
    new PlainSource([ruleDecoder({ rules: [{ family: "s", topic: "s/{device}", fields }], controls: [] })]),
  ]);
  const report = async (wet: boolean, backMinutes: number): Promise<string[]> => {
    await say("s/cellar", { wet, at: world.clock.wallMs() - backMinutes * 60_000 });
    await world.clock.advance(2000);
    return world.gateway.alerts().flatMap(({ code, clearedMs }) => (clearedMs === undefined ? code : []));
  };
  await report(false, 0);
  return report;
}

test("a clock that falls back is reported at once, and does not hide a leak", async () => {
  const report = await leakSensor();
  expect(await report(true, 120)).toEqual(["CLOCK_DRIFT"]);
  await report(true, 120);
  expect(await report(true, 120)).toEqual(["WATER_LEAK", "CLOCK_DRIFT"]);
  expect(await report(true, 0)).toEqual(["WATER_LEAK"]);
});

test("a batch that InfluxDB's sender repeats is no sign of a wrong clock, although its texts are outdated", async () => {
  const { say, world } = await openedPlain(() => [new PlainSource([influx("influx/{device}")])]);
  const batch = [3, 2, 1].map((back) => ({
    measurement: "system",
    fields: { uptime_format: `${9 - back} min` },
    time: world.clock.wallMs() - back * 60_000,
  }));
  for (const point of [...batch, ...batch]) await say("influx/pi/system", point);
  await world.clock.advance(2000);
  expect([world.gateway.devices().length, world.gateway.alerts()]).toEqual([1, []]);
});

test("readings of a clock that has fallen back become the present again", async () => {
  const fields = [
    { path: "t", metric: "t" },
    { path: "at", time: true as const },
  ];
  const rules = [{ family: "s", topic: "s/{device}", fields }];
  const { say, world, metrics } = await openedPlain(() => [
    new PlainSource([ruleDecoder({ rules, controls: [] })]),
  ]);
  const shown = [];
  for (const [t, backHours] of [0, 2, 2, 2, 2].entries()) {
    await say("s/chest", { t, at: world.clock.wallMs() - backHours * 3_600_000 });
    await world.clock.advance(10_000);
    shown.push(metrics("s-chest").t?.[0]);
  }
  expect(shown).toEqual([0, 0, 0, 3, 4]);
});

test("old messages that a device uploads do not replace its present state", async () => {
  const report = await leakSensor();
  for (const minutes of [120, 119, 118, 117]) expect(await report(true, minutes)).not.toContain("WATER_LEAK");
  expect(await report(false, 116)).toEqual([]);
});

test("a Shelly that is set to Fahrenheit is stored in Celsius, also after a restart", async () => {
  const { say, world, metrics } = await openedPlain();
  const stored = async (sent: number) => {
    await say("shellies/shellyht-a1/sensor/temperature", sent);
    await world.clock.advance(2000);
    return metrics("shellyht-a1").temperature;
  };
  await say("shellies/shellyht-a1/info", { tmp: { units: "F" } });
  expect(await stored(72.5)).toEqual([22.5, "Cel"]);
  await world.crash("kill", { sources: plainSources() });
  expect(await stored(50)).toEqual([10, "Cel"]);
  await say("shellies/shellyht-a1/info", { tmp: { units: "C" } });
  await say("shellies/shellymotion2-a2/status", { tmp: { value: 41, units: "F", is_valid: true } });
  expect([await stored(21), metrics("shellymotion2-a2").temperature]).toEqual([
    [21, "Cel"],
    [5, "Cel"],
  ]);
});
