// @module-tag slow
/** Sensors that have failed, and sensors that only look so. */
import { expect, test } from "vitest";
import { CADENCE_READINGS, cadenceOf } from "../../../../host/gateway/alerts/watches/cadence.ts";
import { MINUTE_MS } from "../../../../host/gateway/alerts/watches/watch.ts";
import type { AlertSettings } from "../../../../host/model/alerts/settings.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { alertRig } from "../../../support/gateway/alert-rig.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";

async function boardRig(settings: Partial<AlertSettings> = {}) {
  const rig = await alertRig(settings);
  const board = await rig.world.device("chest", { metrics: [{ name: "co2", unit: "[ppm]" }] });
  board.connect();
  const measure = async (count: number, everyMs = 10_000): Promise<void> => {
    for (let at = 0; at < count; at += 1) {
      board.telemetry([400 + rig.world.random.unit()]);
      await rig.pass(everyMs);
    }
  };
  return { ...rig, board, measure };
}

test.each([0, 5])(
  "a probe that fails after %i readings has an alert until its next, and its board is online",
  async (count) => {
    const { board, measure, pass, phone, world, powerCut } = await boardRig();
    await measure(count);
    await pass(1000);
    board.error(ERRORS.PART_MISSING.number, { severity: 2, component: "scd4x" });
    for (const minutes of [0.5, 8]) {
      await pass(minutes * MINUTE_MS);
      await powerCut();
    }
    await pass(20 * MINUTE_MS);
    const alert = { code: "READING_STALE", cause: expect.stringContaining("PART_MISSING (scd4x") };
    expect([phone.got, world.gateway.device("chest")?.state]).toMatchObject([[{ alert }], "online"]);
    await measure(2);
    expect(phone.got.map(({ status }) => status)).toEqual(["firing", "resolved"]);
  },
);

test.each([
  ["in its first minute", [50], "PART_DATA"],
  ["for the third time in an hour", [60, 60, 60, 60, 60, 600, 60, 900, 60], "PART_MISSING"],
] as const)("a probe that fails %s is missed in minutes, while another goes on", async (_, pauses, code) => {
  const { world, pass, phone } = await alertRig({ rules: [{ name: "air", metric: "co2", above: 900 }] });
  const metrics = [
    { name: "flow", unit: "L" },
    { name: "co2", unit: "[ppm]" },
  ];
  const board = await world.device("chest", { metrics });
  board.connect();
  for (const seconds of [0, ...pauses]) {
    await pass(1000 * seconds);
    board.telemetry([1, 400 + world.random.unit()], { areMetrics: true });
  }
  await pass(10_000);
  board.error(ERRORS[code].number, { severity: 2, component: "scd4x" });
  for (let minutes = 0; minutes < 7; minutes += 1) {
    board.telemetry([1], { areMetrics: true });
    await pass(MINUTE_MS);
  }
  expect(phone.got.at(-1)).toMatchObject({ status: "firing", alert: { code: "READING_STALE" } });
});

test("a board's only sensor is missed while its reports of resources keep it online", async () => {
  const { board, measure, pass, phone } = await boardRig();
  await measure(5, MINUTE_MS);
  board.error(ERRORS.PART_MISSING.number, { severity: 2, component: "scd4x" });
  for (let minutes = 0; minutes < 6; minutes += 1) {
    await pass(MINUTE_MS);
    board.raw({ kind: "resources", outboxPermille: 0 });
  }
  expect(phone.got).toMatchObject([{ alert: { code: "READING_STALE" } }]);
});

test("a metric that stops without an error has the severity of the rule that it blinds", async () => {
  const { measure, pass, phone } = await boardRig({
    rules: [{ name: "air", metric: "co2", above: 900, severity: "critical" }],
  });
  await measure(70);
  await pass(6 * MINUTE_MS);
  expect(phone.got).toMatchObject([{ alert: { code: "READING_STALE", severity: "critical" } }]);
});

test("a board that reports on change raises nothing, even after one disturbed transfer", async () => {
  const { board, measure, pass, world } = await boardRig();
  for (const minutes of [0.2, 0.2, 0.2, 0.2, 25, 1, 3]) await measure(1, minutes * MINUTE_MS);
  board.error(ERRORS.PART_DATA.number, { severity: 2, component: "scd4x" });
  await pass(90 * MINUTE_MS);
  expect(world.gateway.alerts()).toEqual([]);
});

async function thirdPartyRig() {
  const devices = new ModelledDevices();
  const rig = await alertRig({}, { sources: [devices] });
  const port = devices.port("plug", { metrics: [{ name: "temperature", unit: "Cel" }] });
  const speak = async (minutes: number, hasReading = (_minute: number) => true): Promise<void> => {
    for (let minute = 0; minute < minutes; minute += 1) {
      port.heard();
      if (hasReading(minute)) port.reading("temperature", 20 + rig.world.random.unit());
      await rig.pass(MINUTE_MS);
    }
  };
  const staleCount = (): number =>
    rig.world.gateway.alerts().filter(({ code }) => code === "READING_STALE").length;
  return { ...rig, port, speak, staleCount };
}

test("a sensor is not stale for the time that its whole device was away", async () => {
  const { port, speak, pass, staleCount } = await thirdPartyRig();
  await speak(70);
  port.offline();
  await pass(30 * MINUTE_MS);
  await speak(2, () => false);
  expect(staleCount()).toBe(0);
  await speak(3, () => false);
  expect(staleCount()).toBe(1);
});

test("a sensor that had gaps before it died is stale", async () => {
  const { speak, staleCount } = await thirdPartyRig();
  await speak(308, (minute) => minute < 300 && minute % 30 > 3);
  expect(staleCount()).toBe(0);
  await speak(2, () => false);
  expect(staleCount()).toBe(1);
});

test("a logger that uploads every quarter of an hour is not stale in between", async () => {
  const { port, speak, world, staleCount } = await thirdPartyRig();
  for (let upload = 0; upload < 4; upload += 1) {
    for (let back = 29; back >= 0; back -= 1)
      port.reading("temperature", world.random.unit(), world.clock.wallMs() - back * 30_000, true);
    await speak(15, () => false);
  }
  expect(staleCount()).toBe(0);
  await speak(60, () => false);
  expect(staleCount()).toBe(1);
});

test.each([0.1, 0.3, 0.5])("one that speaks on change, in %d of its minutes, is not in a month", (share) => {
  const random = seededRandom(1);
  const minutes = Array.from({ length: 43_200 }, (_, minute) => minute).filter(() => random.chance(share));
  const readings = minutes.map((minute) => ({ timeMs: minute * MINUTE_MS, last: minute }));
  const isMissed = (minute: number, at: number): boolean =>
    minute - (minutes[at - 1] ?? minute) >= 10 &&
    cadenceOf(readings.slice(Math.max(at - CADENCE_READINGS, 0), at)).isScheduled;
  expect(minutes.filter(isMissed)).toEqual([]);
});

test("what is known of a sensor outlasts a note on its device", async () => {
  const { world, pass, open, device } = await alertRig();
  let isStuck = false;
  await device("shelf", { everyMs: 30_000, value: () => 4 + (isStuck ? 0 : world.random.unit()) });
  await pass(40 * MINUTE_MS);
  void world.gateway.note("shelf", { place: "barn" });
  isStuck = true;
  await pass(65 * MINUTE_MS);
  expect(open().map(({ code }) => code)).toEqual(["READING_STUCK"]);
});
