// @module-tag slow
/** Many silent devices are one alert, and a device's rhythm is learnt. */
import { expect, test } from "vitest";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";

test("60 of 207 boards killed are one alert, which stays until the last is back", async () => {
  const { world, device, pass, open, phone } = await alertRig();
  const boards = await Promise.all(Array.from({ length: 207 }, (_, at) => device(`b${100 + at}`)));
  await pass(45_000);
  for (let at = 0; at < 60; at += 1)
    await world.settle(world.gateway.note(`b${100 + at}`, { place: "Barn" }));
  const killedMs = world.clock.wallMs();
  for (const board of boards.slice(0, 60)) board.die();
  await pass(110_000);
  expect(phone.lines()).toEqual(["firing 60 devices at Barn are silent: b100, b101, b102 and 57 more"]);
  expect(open()).toMatchObject([
    { deviceCount: 60, place: "Barn", advice: expect.stringContaining("switch") },
  ]);
  expect(Math.abs((open()[0]?.sinceMs ?? 0) - killedMs)).toBeLessThan(10_000);
  for (const board of boards.slice(0, 59)) board.revive();
  await pass(1000);
  expect(open()).toMatchObject([{ summary: "b159 is silent", values: [{ metric: "temperature" }] }]);
  boards[59]?.revive();
  await pass(1000);
  expect([open(), phone.got.map(({ status }) => status)]).toEqual([[], ["firing", "resolved"]]);
});

test("an hourly sensor is missed after three hours: not on its first day, not after a restart", async () => {
  const { world, device, pass, open, powerCut } = await alertRig({}, { tickMs: MINUTE });
  const sensor = await device("field", { everyMs: HOUR });
  await pass(5 * HOUR + MINUTE);
  sensor.freeze();
  await powerCut();
  await pass(2.9 * HOUR);
  expect(world.gateway.alerts()).toEqual([]);
  await pass(0.2 * HOUR);
  expect(open()).toMatchObject([{ id: "silent field" }]);
});

test("a sleeper that ends its connection each time is neither silent nor flapping, until it stays away", async () => {
  const { world, device, pass, open } = await alertRig();
  const sleeper = await device("door", { everyMs: 2000 });
  for (let wake = 0; wake < 20; wake += 1) {
    sleeper.revive();
    await pass(3000);
    sleeper.die();
    await pass(100_000);
  }
  expect(world.gateway.alerts()).toEqual([]);
  await pass(4 * MINUTE);
  expect(open()).toMatchObject([{ id: "silent door" }]);
});

test.each([
  ["sleeps for uneven times", 3, [300, 700, 450, 900, 500], 2],
  ["runs on a timer", 40, [300, 300, 300, 300, 300], 3],
])("a device that %s from now on is learnt", async (_, awakeSeconds, pauses, alerts) => {
  const { device, pass, phone } = await alertRig();
  const board = await device("pot", { everyMs: 1000 });
  await pass(MINUTE);
  for (const seconds of pauses) {
    board.die();
    await pass(seconds * 1000);
    board.revive();
    await pass(awakeSeconds * 1000);
  }
  expect(phone.got.filter(({ status }) => status === "firing")).toHaveLength(alerts);
});
