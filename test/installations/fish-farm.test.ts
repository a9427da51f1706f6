// @module-tag hunt
// @module-tag release
/**
 * Twelve things that the keeper of a fish farm wants. Each test has a whole site, and judges from outside: by the
 * relays, by the messages that people get, and by the answers that the dashboard gets. All times are those of Berlin.
 */
import { readSheet } from "read-excel-file/node";
import { expect, test, vi } from "vitest";
import { openFarm, VOLTS } from "../support/installations/fish-farm.ts";
import { draftRelease } from "../support/updates/draft-release.ts";

vi.setConfig({ testTimeout: 240_000 });

test("1. a silent or absurd thermometer switches the heater off, and the keeper is told", async () => {
  const { simulation, sump, told } = await openFarm();
  const { thermometer, heater } = sump.parts;
  for (const [before, reading] of [0, -1, 85, "silent" as const].entries()) {
    thermometer.celsius = 20;
    await simulation.until(() => heater.isOn, "2m");
    // The first failure comes before the gateway knows the probe's pace, and the others soon after a recovery.
    if (before > 0) await simulation.pass("2m");
    if (reading === "silent") sump.unplug(thermometer);
    else thermometer.celsius = reading;
    await simulation.until(() => !heater.isOn, "90s");
    const { starts } = heater;
    await simulation.until(() => told().length > before, "8m");
    expect(told().at(-1)?.alert).toMatchObject({
      devices: ["sump"],
      blindRules: [expect.stringContaining("Water too warm or cold")],
    });
    expect(heater.starts).toBe(starts);
  }
});

test("2. a silent Modbus probe is shown as unavailable, its neighbour goes on, and all air comes on", async () => {
  const { simulation, tank, air, told, shown, read } = await openFarm();
  expect(air()).toHaveLength(1);
  const plugIn = tank.unplug(tank.parts.oxygenProbe);
  const silentFromMs = simulation.nowMs;
  tank.parts.thermometer.setFloat(0, 22.5);
  await simulation.until(() => air() === "AB", "15s");
  await simulation.until(() => told().length > 0, "7m");
  // The dashboard shows each value that such an alert names as unavailable.
  expect(await read("alerts")).toMatchObject([
    { code: "READING_STALE", severity: "critical", values: [{ device: "tank", metric: "oxygen" }] },
  ]);
  const { metrics } = await read("device", { device: "tank" });
  expect(metrics.find(({ name }) => name === "oxygen")?.timeMs).toBeLessThan(silentFromMs);
  expect([await shown("tank"), air()]).toMatchObject([{ temperature: 22.5 }, "AB"]);
  plugIn();
  await simulation.until(() => air().length === 1, "30s");
});

test("3. staff calibrate the pH probe with two buffers, which survives a restart and ignores spikes", async () => {
  const { simulation, site, sump, set, read } = await openFarm();
  const calibrate = async (reference: string, volts: number) => {
    sump.parts.adc.a0 = volts;
    await simulation.pass("40s");
    const command = { device: "sump", name: "calibrate-probe", args: { reference }, timeoutMs: 20_000 };
    return site.request("command", command);
  };
  expect((await read("device", { device: "sump" })).forms).toContainEqual(
    expect.objectContaining({
      name: "calibrate-probe",
      fields: [expect.objectContaining({ choices: ["7", "4"] })],
    }),
  );
  await expect(calibrate("7", 1.55)).rejects.toThrow("Start the maintenance first.");
  await set("sump", { service: true });
  await expect(calibrate("7", 2.05)).rejects.toThrow("Is this the right reference?");
  await expect(calibrate("9", 2.05)).rejects.toThrow('reference must be one of 7, 4, not "9".');
  await calibrate("7", 1.55);
  await calibrate("4", 2.05);

  site.inject("power cut", { for: "1m" });
  sump.parts.adc.a0 = 1.8; // This is halfway between the buffers.
  await simulation.pass("3m");
  const fromMs = simulation.nowMs;
  sump.parts.adc.a0 = 1.2;
  await simulation.pass("10s");
  sump.parts.adc.a0 = 1.8;
  await simulation.pass("1m");
  const { points } = await read("history", {
    device: "sump",
    metric: "ph",
    fromMs,
    resolution: "raw",
  });
  expect(points.map(({ value }) => value)).toEqual(Array(7).fill(5.5));
});

test("4. doses are millilitres, with a daily sum, a maximum that outlasts restarts, and a bottle alarm", async () => {
  const { simulation, site, sump, doses, set, shown, alarms, told, read } =
    await openFarm("2026-02-02T22:50+01:00");
  await set("sump", { doseMl: 30, doserRate: 2, doseMax: 70, bottle: 580 });
  sump.parts.adc.a0 = VOLTS.acid;
  await simulation.pass("25m");
  expect([doses, alarms()]).toEqual([["22:52 15 s", "23:12 15 s"], []]);
  const reconnect = site.inject("network outage", { at: sump });
  site.inject("power cut", { at: sump, for: "10s" });
  await simulation.pass("25m");
  reconnect();
  await simulation.pass("5m");
  expect([doses.length, await shown("sump")]).toMatchObject([2, { dosedToday: 60, doseCapped: true }]);

  await simulation.pass("17m");
  expect([doses.slice(2), await shown("sump")]).toMatchObject([
    ["00:00 15 s"],
    { dosedToday: 30, bottle: 490 },
  ]);
  expect(alarms()).toContain("Bottle almost empty");
  // Only the app gives the bottle this label.
  expect(told().map(({ alert }) => alert.summary)).toContainEqual(
    expect.stringContaining("Left in the bottle"),
  );
  const days = { device: "sump", metric: "dosed", from: "2026-02-02", to: "2026-02-03" };
  const { periods, unit } = await read("consumption", days);
  expect([unit, periods]).toMatchObject(["mL", [{ amount: 60 }, { amount: 30 }]]);
});

test("5. staff edit the feeding plan, which feeds offline, follows summer time, and has a daily total", async () => {
  const { simulation, site, meals, set, shown, read } = await openFarm("2026-03-29T01:50+01:00");
  const plan = [
    { at: "01:53" },
    { at: "01:55", grams: 20 },
    { at: "01:57" },
    { at: "02:30" },
    { at: "03:07", grams: 100 },
  ];
  await set("tank", { plan, feedMax: 200 });
  const edited = [plan[1], { ...plan[2], isOn: false }, plan[3], { at: "03:05", grams: 100 }, plan[4]];
  await set("tank", { plan: edited });
  await set("tank", { plan: [{ at: "08:00" }, { at: "08:00" }] });
  expect(await read("shadow/get", { device: "tank" })).toMatchObject({
    refused: { plan: { reason: "Two rows have the time 08:00." } },
    tables: { plan: { reported: edited } },
  });
  await expect(set("tank", { plan: [{ at: "25:00" }] })).rejects.toThrow("at must be a time");
  site.inject("network outage", { for: "18m" });
  await simulation.pass("21m");
  // The clocks skip from 02:00 to 03:00. The last meal would exceed the day's maximum.
  expect(meals).toEqual(["01:55 4 s", "03:00 10 s", "03:05 20 s"]);
  expect(await shown("tank")).toMatchObject({ fedToday: 170 });

  const autumn = await openFarm("2026-10-25T02:55+02:00");
  await autumn.set("tank", { plan: [{ at: "02:58" }] });
  await autumn.simulation.pass("3m");
  autumn.site.inject("power cut", { for: "57m" });
  await autumn.simulation.pass("62m");
  expect(autumn.meals).toEqual(["02:58 10 s"]);
});

test("6. a power cut neither repeats nor prolongs a meal, one is made up, and loads return in turn", async () => {
  const { simulation, site, tank, sump, house, meals, alarms } = await openFarm("2026-02-02T07:58+01:00");
  await simulation.until(() => tank.parts.auger.isOn, "1m");
  await simulation.pass("5s");
  sump.parts.thermometer.celsius = 20;
  sump.parts.float.isPressed = false;
  site.inject("power cut", { for: "10s" });
  await simulation.pass("10s");
  const backMs = simulation.nowMs;
  const delays: number[] = [];
  const { stopPump, valve, heater } = sump.parts;
  for (const isRunning of [() => !stopPump.isOn, () => valve.isOn, () => heater.isOn]) {
    await simulation.until(isRunning, "2m");
    delays.push(Math.round((simulation.nowMs - backMs) / 1000));
  }
  expect(delays).toEqual([0, 30, 60]);
  sump.parts.float.isPressed = true;
  await simulation.pass("2m");
  expect(meals).toEqual(["08:00 5 s"]);

  // The meals of 12:00 and 16:00 fall into a blackout. The boards are back a minute before the feeder's mains.
  site.inject("power cut", { for: Date.parse("2026-02-02T16:30+01:00") - simulation.nowMs });
  house.hasMains = false;
  await simulation.pass(Date.parse("2026-02-02T16:31+01:00") - simulation.nowMs);
  house.hasMains = true;
  await simulation.pass("4m");
  site.inject("power cut", { for: "10s" });
  await simulation.pass("4m");
  expect(meals).toEqual(["08:00 5 s", "16:31 24 s"]);
  expect(alarms()).toContain("Meal left out");
});

test("7. one command stops pump, dosing and top-up, counts down, and everything returns by itself", async () => {
  const { simulation, site, sump, shown, alarms } = await openFarm();
  const { stopPump, doser, valve } = sump.parts;
  const running = () => [!stopPump.isOn, doser.isOn, valve.isOn];
  sump.parts.adc.a0 = VOLTS.acid;
  sump.parts.float.isPressed = false;
  await simulation.until(() => doser.isOn && valve.isOn, "1m");
  // The dashboard follows a long command by repeating its request with the same key.
  const follow = () =>
    site.request("command", { device: "sump", name: "maintenance", idempotencyKey: "one press" });
  await expect(follow()).rejects.toMatchObject({ context: { isRunning: true } });
  const endCheck = simulation.always("all three rest", () => !running().includes(true));
  const countdown = [];
  for (const _ of [1, 2, 3, 4]) {
    countdown.push((await shown("sump")).minutesLeft);
    await simulation.pass("295s");
  }
  endCheck();
  expect(countdown).toEqual([20, 15, 11, 6]);
  await simulation.pass("5s");
  expect(await follow()).toMatchObject({ state: "acked" });
  await simulation.until(() => !running().includes(false), "30s");
  expect([await shown("sump"), alarms()]).toMatchObject([{ service: false, minutesLeft: 0 }, []]);
});

test("8. top-up ignores ripples, locks after its longest run with one alarm, and staff reset it", async () => {
  const { simulation, site, sump, topUps, set, told } = await openFarm();
  const { float, valve } = sump.parts;
  for (const isHigh of [false, true, false, true]) {
    float.isPressed = isHigh;
    await simulation.pass("6s");
  }
  expect(valve.starts).toBe(0);
  float.isPressed = false;
  await simulation.pass("15m");
  site.inject("power cut", { at: sump, for: "5s" });
  await simulation.pass("20m");
  expect([topUps, valve.isOn]).toEqual([["10:02 600 s"], false]);
  expect(told().map(({ alert }) => alert.summary)).toEqual([expect.stringContaining("Top-up locked")]);
  await set("sump", { locked: false });
  await simulation.until(() => valve.isOn, "5s");
  float.isPressed = true;
  await simulation.until(() => !valve.isOn, "5s");
});

test("9. the standby aerator takes over without the gateway, and still water gets no dose", async () => {
  const { simulation, site, tank, sump, house, air, doses, alarms } = await openFarm();
  const restart = site.inject("power cut", { at: site.nodes[0] });
  house.brokenAerator = air();
  await simulation.until(() => air() === "AB", "40s");
  site.inject("power cut", { at: tank, for: "5s" });
  simulation.always("the fish have air", () => tank.parts.pressure.isPressed, { grace: "2s" });

  sump.parts.adc.a0 = VOLTS.acid;
  await simulation.until(() => sump.parts.doser.isOn, "1m");
  house.isPumpBroken = true;
  await simulation.pass("22m");
  expect(doses).toEqual([expect.stringMatching(/ [0-3] s$/)]);
  restart();
  await simulation.pass("6m");
  expect(alarms()).toEqual(expect.arrayContaining(["Aerator broken", "Pump stands still"]));
  house.isPumpBroken = false;
  await simulation.until(() => sump.parts.doser.isOn, "20s");
});

test("10. lost mains and low oxygen wake the keeper, then the owner, with the time that the UPS has left", async () => {
  const { simulation, site, tank, house, told, alarms } = await openFarm("2026-02-02T02:00+01:00");
  const expectUpsTime = (receiver: string) => {
    const [, minutes] =
      /The battery has (\d+) minutes left/.exec(told(receiver)[0]?.alert.advice ?? "") ?? [];
    expect(Math.abs(Number(minutes) - house.upsMinutes)).toBeLessThan(2);
  };
  house.hasMains = false;
  await simulation.until(() => told().length > 0, "2m");
  expectUpsTime("keeper");
  await simulation.pass("9m");
  expect(alarms("owner")).toEqual([]);
  await simulation.until(() => told("owner").length > 0, "2m");
  expectUpsTime("owner");
  house.hasMains = true;

  tank.parts.oxygenProbe.setFloat(0, 4);
  await simulation.until(() => told().length > 1, "4m");
  await site.request("alert/acknowledge", { id: told()[1]?.alert.id ?? "" });
  await simulation.pass("12m");
  expect([alarms(), alarms("owner")]).toEqual([["No mains", "Too little oxygen"], ["No mains"]]);
  expect(told()[1]?.alert.summary).toMatch(/Dissolved oxygen.*Trout tank/);
});

test("11. readings by hand stand beside those of the probes, and the week's workbook comes by mail", async () => {
  const { simulation, site, read } = await openFarm("2026-02-08T23:45+01:00");
  const byHand = [
    { metric: "ammonia", value: 0.5, unit: "mg/L" },
    { metric: "nitrite", value: 0.25, unit: "mg/L" },
  ];
  for (const reading of byHand) await site.request("notes/save", { device: "tank", ...reading });
  // Charts draw these notes, as test/page/views/chart-graph.test.ts shows.
  const { notes } = await read("notes", { device: "tank" });
  expect(notes).toEqual(expect.arrayContaining(byHand.map((one) => expect.objectContaining(one))));

  await simulation.until(() => site.reports.length > 0, "40m");
  expect(site.reports).toMatchObject([
    {
      receiver: "owner",
      subject: "Log book, 2026-W06",
      text: expect.stringContaining("Readings by hand: 2."),
    },
  ]);
  const rowsOf = async (sheet: string) => {
    const workbook = Buffer.from(site.reports[0]?.attachments[0]?.content ?? []);
    const [heads = [], ...rows] = await readSheet(workbook, sheet);
    return rows.map((row) => Object.fromEntries(heads.map((head, at) => [head, row[at]])));
  };
  expect(await rowsOf("Readings by hand")).toEqual(
    expect.arrayContaining(byHand.map((one) => expect.objectContaining({ ...one, device: "Trout tank" }))),
  );
  expect(await rowsOf("Report")).toContainEqual(
    expect.objectContaining({ device_name: "Trout tank", metric: "oxygen", mean: 8, lower_limit: 5 }),
  );
});

test("12. an update waits for its hours and for a meal, keeps the air on, and keeps the settings", async () => {
  const { simulation, site, tank, air, meals, set, shown, read } = await openFarm("2026-02-02T01:54+01:00");
  const plan = [
    { at: "01:59", grams: 110 },
    { at: "02:00", grams: 110 },
    { at: "02:08", grams: 20 },
  ];
  await set("tank", { plan, augerRate: 2, boostBelow: 5.5 });
  simulation.always("an aerator runs", () => air() !== "");
  const device = () => site.gateway.device("tank");
  const boot = device()?.boot;
  const release = await draftRelease("1.1.0", "test/fixtures/apps/farm-tank/app.ts");
  await tank.update(release, undefined, { from: "02:00", to: "03:00", zone: "Europe/Berlin" });
  const phases = async () => (await read("firmware")).rollouts[0]?.waves;
  await simulation.until(() => meals.length === 1, "5m");
  expect(await phases()).toEqual([{ untouched: 1 }]);
  await simulation.pass("55s");
  expect([await phases(), tank.parts.auger.isOn]).toEqual([[{ held: 1 }], true]);
  await simulation.until(() => device()?.boot !== boot, "2m");
  expect(meals).toEqual(["01:59 55 s", "02:00 55 s"]);
  await simulation.pass("1m");
  // A restart without a network shows that the board itself has kept the settings.
  const reconnect = site.inject("network outage", { at: tank });
  site.inject("power cut", { at: tank, for: "1s" });
  await simulation.until(() => meals.length === 3, "10m");
  reconnect();
  await simulation.pass("2m");
  expect([meals[2], device()?.version]).toEqual(["02:08 10 s", "1.1.0"]);
  expect(await shown("tank")).toMatchObject({ augerRate: 2, boostBelow: 5.5, fedToday: 240 });
});
