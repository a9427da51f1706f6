/** What a LoRaWAN sensor has stored reaches its metric at its own time, and nothing doubtful passes for a reading. */
import { expect, test } from "vitest";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

async function opened() {
  const { world, say, metrics } = await openedPlain();
  const seconds = Math.floor(world.clock.wallMs() / 1000);
  const points = (device: string, metric: string) =>
    world.gateway.history({
      device,
      metric,
      fromMs: 0,
      toMs: world.clock.wallMs(),
      resolution: "raw",
      limit: 99,
    });
  let count = 0;
  const uplink = async (values: object, normalized?: object[]) => {
    count += 1;
    await say("v3/farm@ttn/devices/tank/up", {
      end_device_ids: { device_id: "tank", application_ids: { application_id: "farm" } },
      received_at: new Date(world.clock.wallMs()).toISOString(),
      uplink_message: { f_cnt: count, decoded_payload: values, normalized_payload: normalized },
    });
    await world.clock.advance(5000);
  };
  const ownMetrics = () => {
    const { "frame-count": _, ...own } = metrics("ttn-tank");
    return own;
  };
  return { world, say, metrics, seconds, points, uplink, ownMetrics };
}

test("stored samples join their metric once, and do not replace its present value", async () => {
  const { seconds, points, uplink, ownMetrics } = await opened();
  await uplink({ temperature: 4.5 });
  const history = [6600, 7200].map((ago, at) => ({ timestamp: seconds - ago, temperature: 13 - at }));
  for (const _ of ["sent", "sent again"]) await uplink({ history });
  expect(points("ttn-tank", "temperature")).toMatchObject([
    { timeMs: 1000 * (seconds - 7200), value: 12 },
    { timeMs: 1000 * (seconds - 6600), value: 13 },
    { value: 4.5 },
  ]);
  expect(ownMetrics()).toEqual({ temperature: [4.5, ""] });
});

test.each([1234, 2 ** 32, "2026-01-01 10:00", null, undefined])(
  "a sample of the time %s is no present value, and an alert reports its loss",
  async (timestamp) => {
    const { world, seconds, uplink, ownMetrics } = await opened();
    await uplink({ temperature: 4.5 });
    const good = { timestamp: seconds - 600, temperature: 4 };
    await uplink({ history: [good, { timestamp, temperature: 30, humidity: 50 }] });
    await world.clock.advance(20_000);
    expect(ownMetrics()).toEqual({ temperature: [4.5, ""] });
    expect(world.gateway.alerts()).toMatchObject([
      {
        code: "READINGS_DISCARDED",
        message: expect.stringMatching(/2 readings from ttn-tank.*no valid time/),
      },
    ]);
  },
);

test("the states of stored samples are in the history at their times, and the present one stays", async () => {
  const { world, seconds, uplink } = await opened();
  await world.clock.advance(3_600_000);
  await uplink({ door: "closed" });
  await world.clock.advance(3_600_000);
  await uplink({ door: "closed" });
  const history = ["open", "open", "closed", "open"].map((door, at) => ({
    timestamp: seconds + 4000 + 600 * at,
    door,
  }));
  for (const _ of ["sent", "sent again"]) await uplink({ history });
  const { changes } = world.gateway.stateHistory({
    device: "ttn-tank",
    state: "door",
    fromMs: 0,
    toMs: 2 ** 50,
    limit: 99,
  });
  expect(
    changes.map(({ timeMs, value }) => `${Math.round((timeMs / 1000 - seconds) / 100)} ${value}`),
  ).toEqual(["36 false", "40 true", "52 false", "58 true", "72 false"]);
});

test("a schedule is no list of samples, a code is no number, and a missing probe is no temperature", async () => {
  const { uplink, ownMetrics } = await opened();
  await uplink({
    plan: [{ time: "08:00", target: 21 }],
    sn: "61361400916054e9",
    iccid: "8949020000123456789",
    meter_serial: "21211208",
    level: "007.50",
    TempC_DS: "327.67",
  });
  expect(ownMetrics()).toEqual({ "plan-0-target": [21, ""], level: [7.5, ""] });
});

test("a probe that is pulled out ends its last value with one failed reading", async () => {
  const { uplink, points } = await opened();
  for (const value of [4.5, 327.67, 327.67, 5]) await uplink({ TempC_DS: value });
  expect(points("ttn-tank", "tempc-ds").map(({ value }) => value)).toEqual([4.5, Number.NaN, 5]);
});

test("a normalized payload has a series for each location", async () => {
  const { uplink, ownMetrics } = await opened();
  const air = (location: string, temperature: number) => ({ air: { location, temperature } });
  await uplink({}, [air("indoor", 20), { ...air("outdoor", 5), battery: 3.1 }]);
  await uplink({}, [air("indoor", 21), { ...air("outdoor", 327.67), battery: 80 }]);
  expect(ownMetrics()).toEqual({
    "air-temperature": [21, "Cel"],
    "outdoor-air-temperature": [Number.NaN, "Cel"],
    "battery-voltage": [3.1, "V"],
  });
});

test("a Shelly's temperature has no unit until the device has named it", async () => {
  const { world, say, metrics } = await opened();
  await say("shellies/shellyht-a1/sensor/temperature", 41);
  await say("shellies/shellyht-a1/info", { tmp: { units: "F" } });
  await say("shellies/shellyht-a1/sensor/temperature", 50);
  await world.clock.advance(2000);
  expect(metrics("shellyht-a1")).toEqual({ "temperature-without-unit": [41, ""], temperature: [10, "Cel"] });
});

test("a probe's mark of failure is a failed reading in the history, also after a crash", async () => {
  const { world, say, points } = await opened();
  for (const sent of [4, 2650, -127, Math.fround(-3276.8), 5]) {
    await say("shellies/shelly1-a1/ext_temperature/0", sent);
    await world.clock.advance(2000);
  }
  for (const _ of ["live", "replayed"]) {
    expect(points("shelly1-a1", "ext-temperature-0").map(({ value }) => value)).toEqual([
      4,
      2650,
      Number.NaN,
      Number.NaN,
      5,
    ]);
    await world.crash("kill", { sources: plainSources() });
  }
});
