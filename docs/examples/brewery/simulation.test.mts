// Run it with `node simulation.test.mts`. Each test has only the boards that it needs.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createSimulation, displayText } from "tardigrade/testing";
import { addCellar, addHydrometer, stepsOf } from "./simulation.mts";

async function start(t: TestContext) {
  const simulation = createSimulation();
  t.after(() => simulation.close());
  const cellar = await addCellar(simulation);
  const { site } = cellar;
  const tank = await cellar.addTank("fv-1");
  return {
    ...cellar,
    simulation,
    tank,
    parts: tank.board.parts,
    screen: () => displayText(tank.board.parts.display).join("\n"),
    states: () => site.gateway.shadow("fv-1").reported,
    latest: (name: string, device = "fv-1") =>
      site.gateway.device(device)?.metrics.find((metric) => metric.name === name)?.value,
    messages: (to = "brewer") =>
      site.notifications
        .filter(({ receiver, status }) => receiver === to && status === "firing")
        .map(({ alert }) => `${alert.code} ${alert.summary}`)
        .join("\n"),
  };
}

test("a tank holds its target, and a dead probe shuts the valve and tells the brewer", async (t) => {
  const { simulation, tank, parts, messages } = await start(t);
  await tank.brew("Ale", "18=5");
  const endCheck = simulation.always(
    "the beer is near 18 °C",
    () => Math.abs(parts.probe.celsius - 18) < 0.7,
  );
  await simulation.pass("3h");
  await simulation.until(() => !parts.valve.isOn);
  await simulation.until(() => parts.valve.isOn, "2h");
  endCheck();
  tank.board.unplug(parts.probe);
  await simulation.until(() => !parts.valve.isOn, "65s");
  await simulation.until(() => /READING_STALE.*temperature/.test(messages()), "20m");
});

test("the valve keeps its minimum times without a network", async (t) => {
  const { simulation, site, tank, parts } = await start(t);
  await tank.brew("Ale", "18=5");
  site.inject("network outage", { at: tank.board });
  const minutesToSwitch = async (celsius: number) => {
    const fromMs = simulation.nowMs;
    parts.probe.celsius = celsius;
    await simulation.until(() => parts.valve.isOn === celsius > 18, "7m");
    return Math.round((simulation.nowMs - fromMs) / 60_000);
  };
  await minutesToSwitch(20);
  assert.equal(await minutesToSwitch(16), 3);
  assert.ok((await minutesToSwitch(20)) >= 5);
});

test("a ramp goes on after a power cut without a network", async (t) => {
  const { simulation, site, tank, screen } = await start(t);
  await tank.brew("Ale", "18=0.025 16/0.1");
  await simulation.pass("108m");
  site.inject("network outage", { at: tank.board });
  site.inject("power cut", { for: "10m" });
  await simulation.pass("12m");
  assert.match(screen(), /^Ale.*Target 17\.[01]/s);
  await simulation.pass("90m");
  assert.match(screen(), /Target 16\.0/);
});

test("a ramp goes on after an update", async (t) => {
  const { simulation, site, tank, screen } = await start(t);
  await tank.brew("Ale", "18=0.025 16/0.1");
  await simulation.pass("1h");
  await tank.board.update("1.1.0");
  await simulation.pass("48m");
  assert.equal(site.gateway.device("fv-1")?.version, "1.1.0");
  assert.match(screen(), /^Ale.*Target 17\.[01]/s);
});

test("the knob overrides the profile until somebody presses it", async (t) => {
  const { simulation, site, tank, parts, screen } = await start(t);
  await tank.brew("Ale", "18=5");
  await tank.set({ mode: "profile", setPoint: 20 });
  await simulation.pass("1m");
  assert.equal(screen(), "Ale\nBeer   18.0 °C\nTarget 18.0 °C\nDay 1, profile");
  parts.knob.position -= 4;
  await simulation.pass("1m");
  await tank.set({ batch: "Best ale" });
  site.inject("power cut", { for: "1m" });
  await simulation.pass("5m");
  assert.match(screen(), /^Best ale.*Target 16\.0.*manual/s);
  parts.button.isPressed = true;
  await simulation.pass("200ms");
  parts.button.isPressed = false;
  await simulation.pass("2s");
  assert.match(screen(), /Target 18\.0.*profile/s);
});

test("a brewer starts a batch, edits its profile and sees its progress", async (t) => {
  const { simulation, site, tank, states, latest } = await start(t);
  await tank.brew("Ale", "18=0.01 19=5");
  await assert.rejects(tank.brew("A second batch", "18=0.01 19=5"));
  await assert.rejects(
    tank.set({ profile: [{ celsius: 40, days: 1 }] }),
    /celsius must be a number from 0 to 35/,
  );
  await tank.set({ profile: [{ celsius: 18, days: 2, isRamp: true }] });
  await simulation.pass("20m");
  assert.match(site.gateway.shadow("fv-1").refused?.profile?.reason ?? "", /no ramp/);
  const ferment = "18=0.01 17=3?1.030 19.5/1 19.5=2?1.014 21/1 21=2";
  await tank.set({ profile: stepsOf(`${ferment} 15/0.5 15=1 10/0.5 10=1 5/0.5 5=1 0.5/0.5 0.5=7`) });
  await simulation.pass("1m");
  assert.partialDeepStrictEqual(states(), { batch: "Ale", day: 1, step: 2, daysLeft: 21 });
  assert.equal(latest("target"), 17);
});

test("each hydrometer gives its tank a gravity, an attenuation and an ABV", async (t) => {
  const { simulation, tank, hydrometers, latest } = await start(t);
  for (const [color, ...expected] of [
    ["red", 1.0312, 37.6, 2.5],
    ["green", 1.0234, 53.2, 3.5],
    ["black", 1.0156, 68.8, 4.5],
  ] as const) {
    await tank.brew("Ale", "18=5", color);
    Object.assign(tank.beer, { gravity: expected[0], finalGravity: expected[0] });
    await simulation.pass("20m");
    assert.deepEqual([latest("gravity"), latest("attenuation"), latest("abv")], expected);
    await hydrometers[color].put("Shelf");
    await tank.set({ mode: "empty" });
    await simulation.pass("1m");
  }
});

test("a further hydrometer needs only a tag and a place", async (t) => {
  const { simulation, site, tank, latest } = await start(t);
  addHydrometer(simulation, site, "ispindel-blue", () => ["ispindel/blue/gravity", "1.0432"]);
  await tank.brew("Ale", "18=5");
  await simulation.pass("1m");
  await site.request("device/note", { device: "ispindel-blue", tags: ["hydrometer"], place: "FV 1" });
  await simulation.pass("15m");
  assert.equal(latest("gravity"), 1.0432);
});

test("each step ends when its gravity is reached, but not by a hydrometer in water", async (t) => {
  const { simulation, tank, hydrometers, states } = await start(t);
  await tank.brew("Ale", "18=9?1.030 19=9?1.020 20=9?1.012 21=5");
  await hydrometers.red.put("fv-1");
  await simulation.pass("80m");
  assert.equal(states().step, 1);
  tank.beer.gravity = 1.019;
  await hydrometers.red.put("fv-1", tank.beer);
  for (const step of [2, 3, 3]) {
    await simulation.pass("70m");
    assert.equal(states().step, step);
  }
});

test("a step ends when the gravity has been stable for two days", async (t) => {
  const { simulation, tank, states, messages } = await start(t);
  await tank.brew("Stout", "24=9?1.014 23=5", "red");
  await simulation.pass("20m");
  Object.assign(tank.beer, { gravity: 1.018, finalGravity: 1.018 });
  await simulation.pass("47h");
  assert.equal(states().step, 1);
  await simulation.pass("4h");
  assert.equal(states().step, 2);
  assert.equal(messages(), "");
});

test("the chiller takes a set point, and pumps while any valve is open", async (t) => {
  const { simulation, site, chiller, tank, addTank, latest } = await start(t);
  const other = await addTank("fv-2");
  await site.request("shadow/set", { device: "chiller", desired: { "set-point": -1.5 } });
  for (const { set } of [tank, other]) await set({ mode: "manual", setPoint: 2 });
  await simulation.until(() => chiller.isPumping, "10m");
  await tank.set({ mode: "empty" });
  site.inject("power cut", { at: "chiller", for: "1m" });
  await simulation.pass("6m");
  assert.equal(chiller.isPumping, true);
  assert.equal(latest("glycol", "chiller"), -1.5);
  await other.set({ mode: "empty" });
  await simulation.until(() => !chiller.isPumping, "2m");
});

test("the owner hears only of an alarm that nobody has acknowledged", async (t) => {
  const { simulation, site, chiller, tank, messages } = await start(t);
  await simulation.pass("2h");
  chiller.celsius = 20;
  await tank.brew("Ale", "18=0.001 10/0.01");
  await simulation.pass("30m");
  assert.equal(messages(), "", "Neither an empty tank nor a short deviation is an alarm.");
  await simulation.until(() => /off target/.test(messages()), "10m");
  await site.request("alert/acknowledge", { id: site.notifications.at(-1)?.alert.id });
  await simulation.pass("40m");
  assert.equal(messages("owner"), "");
  site.inject("power cut", { at: tank.board });
  await simulation.until(() => /DEVICE_SILENT/.test(messages()), "10m");
  await simulation.until(() => /DEVICE_SILENT/.test(messages("owner")), "35m");
});

test("an empty tank and its hydrometer can be switched off without an alarm", async (t) => {
  const { simulation, site, tank, hydrometers, messages } = await start(t);
  await tank.brew("Ale", "18=5?1.014", "red");
  await simulation.pass("3h");
  await tank.set({ mode: "empty" });
  await simulation.pass("2h");
  const switchOn = site.inject("power cut", { at: tank.board });
  for (const { device } of Object.values(hydrometers)) site.inject("power cut", { at: device });
  await simulation.pass("3h");
  switchOn();
  await simulation.pass("5m");
  assert.equal(messages(), "");
  await tank.brew("Stout", "18=5");
  await simulation.pass("5m");
  assert.match(messages(), /^DEVICE_SILENT Red iSpindel.* is silent$/);
});

test("the cellar's screen charts the temperature, target and gravity of each tank", async (t) => {
  const { simulation, site, tank, latest } = await start(t);
  await tank.brew("Ale", "18=5", "red");
  await simulation.pass("20m");
  const items = ["temperature", "target", "gravity"].map((name) => ({ kind: "chart", name }));
  assert.partialDeepStrictEqual(await site.request("dashboards", {}), {
    dashboards: [{ id: "cellar", sections: [{ cards: [{ tag: "tank", items }] }] }],
  });
  for (const { name } of items) assert.equal(typeof latest(name), "number");
});

test("the brewer hears of a stuck fermentation", async (t) => {
  const { simulation, tank, messages } = await start(t);
  await tank.brew("Ale", "24=9?1.014", "black");
  tank.beer.finalGravity = 1.049;
  await simulation.pass("23h");
  assert.equal(messages(), "");
  await simulation.pass("3h");
  assert.match(messages(), /stuck fermentation/);
});

test("carbon dioxide starts the fan and the horn without a network, and then reaches the phones", async (t) => {
  const { simulation, site, addAir, messages } = await start(t);
  const air = await addAir();
  const { sensor, fan, horn } = air.parts;
  await simulation.pass("2m");
  assert.deepEqual([fan.isOn, horn.isOn], [false, false]);
  const reconnect = site.inject("network outage", { at: air });
  sensor.ppm = 8000;
  await simulation.until(() => fan.isOn && horn.isOn, "70s");
  reconnect();
  await simulation.until(() => /GAS_LEAK/.test(messages()), "3m");
});

test("each batch gets a report with its notes, its readings by hand and its figures", async (t) => {
  const { simulation, site, tank } = await start(t);
  const save = (note: object) => site.request("notes/save", { device: "fv-1", ...note });
  await tank.brew("Ale", "18=5", "red");
  await simulation.pass("1h");
  await save({ text: "Dry hops added" });
  await save({ metric: "gravity", value: 1.049 });
  await simulation.pass("1m");
  await tank.set({ mode: "empty" });
  await simulation.pass("10m");
  type Note = { note: string; text: string; fromMs: number; toMs: number };
  const period = (await site.request<{ notes: Note[] }>("notes", { device: "fv-1" })).notes.at(-1);
  assert.equal(period?.text, "Ale");
  assert.equal(Math.round((period.toMs - period.fromMs) / 60_000), 61);
  const report = await site.request("notes/report", { device: "fv-1", note: period.note });
  assert.partialDeepStrictEqual(report, { notes: [{ text: "Dry hops added" }], series: [{ metric: "abv" }] });
  assert.partialDeepStrictEqual(report, { notes: [{ value: 1.049 }], series: [{ metric: "gravity" }] });
});
