// @module-tag slow
/** Triggers and waits while the gateway's clock is wrong, or is being set. */
import { expect, test } from "vitest";
import { OFF, ON, rig, WATER } from "../../../../support/automations/dose-rig.ts";

test.each([0, 7_200_000, -7_200_000])(
  "a wait keeps its length through a power cut and a step of the clock by %d",
  async (stepMs) => {
    const { site, pump, wet, problems } = await rig({ steps: WATER });
    await wet(true);
    site.stepClocks(stepMs);
    await site.pass(600);
    site.cutPower(600);
    await site.pass(1797);
    expect(pump.reported.on).toBe(true);
    await site.pass(4);
    expect([pump.reported.on, problems()]).toEqual([false, ""]);
  },
);

test("a machine that restarts in 1970 still ends the wait", async () => {
  const { site, pump, wet } = await rig({ steps: WATER });
  await wet(true);
  await site.pass(2000);
  site.cutPower(1);
  site.stepClocks(-site.world.nowMs);
  await site.pass(470);
  expect(pump.reported.on).toBe(false);
});

test("a machine that restarts in 1970 keeps a timed off for the rest of its time", async () => {
  const { site, pump, wet } = await rig({ steps: [OFF, { waitSeconds: 300 }, { ...ON, always: true }] });
  await wet(true);
  await site.pass(100);
  site.cutPower(1);
  site.stepClocks(-site.world.nowMs);
  await site.pass(190);
  expect(pump.reported.on).toBe(false);
  await site.pass(90);
  expect(pump.reported.on).toBe(true);
});

test.each([false, true])(
  "a condition from before a resume starts no run at a step ahead, also after a restart: %s",
  async (isRestarted) => {
    const { site, seen, wet, problems } = await rig({});
    const pause = (isPaused: boolean) =>
      site.settle(site.request("automation/pause", { name: "a", isPaused }));
    await pause(true);
    await wet(true, true, true);
    await site.pass(20);
    await pause(false);
    if (isRestarted) site.cutPower(1);
    await site.pass(60);
    site.stepClocks(600_000);
    await site.pass(60);
    expect([seen.doses, problems()]).toEqual([0, ""]);
  },
);

test("a condition that may have begun in an outage of unknown length raises the alert", async () => {
  const { site, seen, wet, problems } = await rig({ forSeconds: 60 });
  await wet(true);
  site.cutPower(1);
  site.stepClocks(-3_600_000);
  await site.pass(120);
  expect([seen.doses, problems()]).toEqual([0, expect.stringContaining("a run was skipped")]);
});

test("readings from a clock that was ahead start no second run after a power cut", async () => {
  const { site, sensor, seen } = await rig({ when: "level > 0", forSeconds: 4 });
  let level = 2;
  site.world.every(5000, () => sensor.telemetry([level]));
  await site.pass(22);
  site.inject("wrong clock", { by: "45s", for: "10s" });
  level = 0;
  await site.pass(9);
  site.cutPower(14);
  await site.pass(90);
  expect(seen.doses).toBe(1);
});

test.each([
  ["10m", 2],
  ["24h", 2],
  ["-1h", 2],
  ["10m", 0],
] as const)(
  "a slow sensor's duration outlasts a clock that was off by %s, then reads %i",
  async (by, level) => {
    const { site, sensor, seen, problems } = await rig({ when: "level > 0", forSeconds: 600 });
    sensor.telemetry([2]);
    await site.pass(60);
    site.inject("wrong clock", { by, for: "2m" });
    await site.pass(121);
    if (level === 0) sensor.telemetry([level]);
    await site.pass(400);
    expect(seen.doses).toBe(0);
    await site.pass(60);
    expect([seen.doses, problems()]).toEqual([Math.sign(level), ""]);
  },
);

test("an event from a pause starts no run when the clock is set back", async () => {
  const { site, sensor, seen } = await rig({ event: "press" });
  await site.settle(site.request("automation/pause", { name: "a", isPaused: true }));
  sensor.event("press");
  await site.pass(600);
  await site.settle(site.request("automation/pause", { name: "a", isPaused: false }));
  site.cutPower(1);
  await site.pass(60);
  site.stepClocks(-3_600_000);
  await site.pass(30);
  expect(seen.doses).toBe(0);
});

test("a schedule obeys onlyIf, does not repeat after the clock went back, and reports what it missed", async () => {
  const { site, seen, wet, problems } = await rig({
    at: ["1:02", "1:04", "1:20"],
    onlyIf: "wet && hour() < 2",
  });
  await site.pass(150);
  await wet(true);
  await site.pass(120);
  site.stepClocks(-240_000);
  await site.pass(400);
  expect([seen.doses, problems()]).toEqual([1, ""]);
  site.cutPower(2000);
  await site.pass(2030);
  expect([seen.doses, problems()]).toEqual([1, expect.stringContaining("a run was skipped")]);
  expect(await site.request("automation/preview", { at: ["1:02"] })).toMatchObject({ count: 7 });
});
