// @module-tag hunt
// @module-tag release
/** A cellar needs devices inside others, idle devices, slow sensors, and periods that automations keep. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { addCellar } from "../../docs/examples/brewery/simulation.mts";
import { createSimulation, type Duration } from "../../host/exports/testing.ts";
import { writeNotes } from "../../host/gateway/control/automations/runs/note-steps.ts";
import type { Note, NoteInput } from "../../host/model/schemas/notes.ts";
import { scratchFolder } from "../support/command-line.ts";
import { byTier, IS_HUNT, seedOr } from "../support/tier.ts";

const root = scratchFolder();
const SETTINGS = `
plain:
  rules:
    - { family: t, topic: "t/{device}", fields: [{ state: mode }] }
    - { family: h, topic: "h/{device}", silentSeconds: 40m, fields: [{ metric: sg }] }
devices:
  - { id: t-1, label: Big tank, tags: [tank] }
  - { id: t-2, tags: [tank] }
  - { id: h-1, tags: [float] }
  - { id: h-2, tags: [float] }
computed:
  - { name: gravity, tag: tank, formula: inside("float").sg }
  - { name: twice, tag: tank, formula: 2 * gravity }
automations:
  - name: record
    tag: tank
    change: mode
    lateSeconds: 1h
    steps:
      - { if: mode == "empty", endPeriod: true }
      - { else: true, if: mode == "repair", startPeriod: Repair, key: repair }
      - { else: true, if: mode == "hops", note: "Some {{ mode }}" }
      - { else: true, startPeriod: "{{ mode }}" }
alerts:
  receivers: [{ name: phone, type: ntfy, urlEnv: PHONE }]
  ignore: [{ tag: float, unless: around("tank").mode != "empty" }]
  rules:
    - { name: high, tag: float, when: "movingMin(sg, 30m) > 100", forSeconds: 5m }
    - { name: low, tag: float, metric: sg, below: 1 }
`;

async function start(settings = SETTINGS, nodes = 1) {
  const simulation = createSimulation({ seed: 1, at: "2026-01-01T00:00Z" });
  onTestFinished(() => simulation.close());
  writeFileSync(join(root, "tardigrade.yaml"), settings);
  const site = await simulation.addSite(join(root, "tardigrade.yaml"), { nodes });
  const radio = site.addMqttDevice("radio");
  const send = (topic: string, value: string | number, wait: Duration = "1m") => {
    radio.publish(topic, String(value));
    return simulation.pass(wait);
  };
  await simulation.pass("30s");
  for (const number of [1, 2]) {
    await send(`t/${number}`, "empty");
    await send(`h/${number}`, number);
  }
  const notes = async () =>
    (await site.request<{ notes: Note[] }>("notes", { device: "t-1" })).notes.reverse();
  return {
    simulation,
    site,
    send,
    notes,
    texts: async () => (await notes()).map(({ text, toMs }) => (toMs ? `${text} ended` : text)),
    move: async (device: string, place: string) => {
      await site.request("device/note", { device, place });
      await simulation.pass("2m");
    },
    gravities: () =>
      ["t-1", "t-2"].map(
        (id) => site.gateway.device(id)?.metrics.find(({ name }) => name === "gravity")?.value || "none",
      ),
    told: () =>
      site.notifications.map(({ status, alert }) => `${status} ${alert.code} ${alert.devices ?? ""}`),
  };
}

test("a value follows its device to another tank, without the readings from before the move", async () => {
  const { simulation, site, send, move, gravities, told } = await start(
    SETTINGS.replace(".sg }", ".sg + 0 * hour() }"),
  );
  await move("h-1", "big TANK");
  await send("h/1", 50);
  expect(gravities()).toEqual([50, "none"]);
  await move("h-1", "t-2");
  site.inject("power cut", { for: "1m" });
  await simulation.pass("15m");
  expect(gravities()).toEqual(["none", "none"]);
  await send("h/1", 60);
  expect(gravities()).toEqual(["none", 60]);
  expect(told()).toEqual([]);
});

test("two devices inside one tank give no value, and one alert that names both", async () => {
  const { site, send, move, gravities, told } = await start();
  await move("h-1", "t-1");
  await send("h/1", 50);
  await move("h-2", "t-1");
  await send("h/2", 60, "15m");
  expect(gravities()).toEqual(["none", "none"]);
  expect(told()).toEqual(["firing VALUE_UNKNOWN t-1"]);
  expect(site.notifications[0]?.alert.cause).toContain("finds both h-1 and h-2");
});

test("an aggregate reads all devices inside a tank", async () => {
  const { send, move, gravities } = await start(SETTINGS.replace('inside("float").sg', "mean($&)"));
  for (const number of [1, 2]) {
    await move(`h-${number}`, "t-1");
    await send(`h/${number}`, 10 * number);
  }
  expect(gravities()).toEqual([15, "none"]);
});

test("a silent device is one alert, and only while its tank is in use", async () => {
  const { simulation, site, send, move, told } = await start();
  await move("h-1", "t-1");
  await send("h/1", 50);
  site.inject("power cut", { for: "1m" });
  await simulation.pass("50m");
  expect(told()).toEqual([]);
  await send("t/1", "ale", "2m");
  expect(told()).toEqual(["firing DEVICE_SILENT h-1"]);
  await simulation.pass("40m");
  expect(told()).toHaveLength(1);
});

test("an unless that is unknown ignores nothing", async () => {
  const { simulation, told } = await start(SETTINGS.replace('around("tank").mode', "typo"));
  await simulation.pass("45m");
  expect(told()).toContain("firing DEVICE_SILENT h-1");
});

test("a breach that has ended while its device was idle is never sent", async () => {
  const { send, move, told } = await start();
  await move("h-1", "t-1");
  await send("h/1", 0.5, "5m");
  await send("h/1", 50);
  await send("t/1", "ale", "15m");
  expect(told()).toEqual([]);
});

test("after a long outage, a slow device gets its time for the next reading", async () => {
  const { simulation, site, send, move, told } = await start();
  await move("h-1", "t-1");
  await send("h/1", 50);
  site.inject("power cut", { for: "2h" });
  await simulation.pass("135m");
  expect(told()).toEqual(["firing GATEWAY_ABSENT "]);
});

test("a start in 1970 does not withdraw the alert of a rule with a window", async () => {
  const { simulation, site, send, move, told } = await start();
  await move("h-1", "t-1");
  await send("t/1", "ale");
  for (let count = 0; count < 5; count += 1) await send("h/1", 200, "10m");
  site.inject("power cut", { for: "1m" });
  site.inject("wrong clock", { by: -simulation.nowMs });
  await simulation.pass("63s");
  await send("h/1", 200, "5m");
  expect(told()).toEqual(["firing CONDITION h-1"]);
});

test("a restart long after the clock was set back skips no run", async () => {
  const due = "  - { name: due, device: t-1, when: gravity > 9, forSeconds: 10m, steps: [{ note: Due }] }";
  const { simulation, site, send, move, texts } = await start(SETTINGS.replace("alerts:", `${due}\n$&`));
  await move("h-1", "t-1");
  site.inject("wrong clock", { by: "1d", for: "5m" });
  await simulation.pass("1h");
  await send("h/1", 50);
  site.inject("shutdown", { for: "5s" });
  await simulation.pass("12m");
  expect(await texts()).toEqual(["Due"]);
});

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "steps on %i nodes end only the period that has their key",
  async (nodes) => {
    const { site, send, texts } = await start(SETTINGS, nodes);
    await site.request("notes/save", { device: "t-1", text: "By hand", isPeriod: true, fromMs: 1 });
    for (const mode of ["ale", "repair", "hops", "stout", "empty"]) await send("t/1", mode);
    expect(await texts()).toEqual(["By hand", "ale ended", "Repair", "Some hops", "stout ended"]);
  },
);

test("a power cut at any moment of the step leaves one period", async () => {
  const { simulation, site, send, texts, told } = await start();
  const reported = new Set<unknown>();
  for (let ms = 1; ms < 60; ms += 4) {
    await send("t/1", `batch ${ms}`, `${ms}ms`);
    site.inject("power cut", { for: "1s" });
    await simulation.pass("30s");
    reported.add(site.gateway.shadow("t-1").reported.mode);
  }
  await send("t/1", "empty");
  reported.delete("empty");
  expect(reported.size).toBeGreaterThan(2);
  expect(await texts()).toEqual([...reported].map((mode) => `${mode} ended`));
  expect(told().join()).not.toContain("AUTOMATION_FAILED");
});

test("a step that is repeated after it has written its period changes nothing", async () => {
  const saved: Note[] = [];
  const notes = {
    current: async () => [...saved],
    save: async (input: NoteInput) => saved[saved.push(input as Note) - 1] as Note,
  };
  for (const timeMs of [1, 2])
    await writeNotes(
      notes,
      { startPeriod: "Ale" },
      { device: "a", stepId: "s", by: "", timeMs, fill: String },
    );
  expect(saved).toMatchObject([{ text: "Ale", fromMs: 1 }]);
});

test.each(["-1h", "1d"] as const)("a period moves when a clock that was off by %s is set", async (by) => {
  const { simulation, site, send, notes } = await start();
  site.inject("wrong clock", { by, for: "10m" });
  await simulation.pass("2m");
  const { nowMs } = simulation;
  await send("t/1", "ale");
  await send("t/1", "empty", "10m");
  expect(await notes()).toMatchObject([
    { fromMs: expect.closeTo(nowMs, -4), toMs: expect.closeTo(nowMs + 60_000, -4) },
  ]);
});

test("a period that starts before the clock is set gets its true time", async () => {
  const { simulation, site, send, notes } = await start();
  site.inject("power cut", { for: "1m" });
  site.inject("wrong clock", { by: -simulation.nowMs, for: "10m" });
  await simulation.pass("3m");
  const { nowMs } = simulation;
  await send("t/1", "ale");
  expect(await notes()).toEqual([]);
  await simulation.pass("9m");
  expect((await notes()).map(({ fromMs }) => fromMs)).toEqual([expect.closeTo(nowMs, -4)]);
});

test.each([
  ['formula: inside("float").sg', 'formula: since(inside("float").sg)', "make it a computed value"],
  ["gravity, tag: tank", "gravity", "without a device"],
  ["endPeriod: true", "endPeriod: false", "must be true"],
  ["tag: float, unless", "code: SMOKE, unless", "still raises SMOKE"],
  ['mode != "empty" }', "mode != }", "not a valid expression"],
])("settings in which %s becomes %s are refused", (right, wrong, message) =>
  expect(start(SETTINGS.replace(right, wrong))).rejects.toThrow(message),
);

test.each(byTier({ short: [55], hunt: [5, 15, 25, 35, 45, 55] }))(
  "a slow sensor that returns 13 min and %i s after a start gets time for its results",
  async (seconds) => {
    const { simulation, site, send, move, told } = await start(
      SETTINGS.replace('inside("float").sg }', `'mode == "empty" ? null : inside("float").sg' }`),
    );
    await move("h-1", "t-1");
    await send("t/1", "ale");
    for (let count = 0; count < 6; count += 1) await send("h/1", 50, "15m");
    site.inject("power cut", { for: "50m" });
    await simulation.pass((63 * 60 + seconds) * 1000);
    await send("h/1", 50, "3m");
    expect(told().filter((one) => one.includes("VALUE_UNKNOWN"))).toEqual([]);
  },
);

// test/host/gateway/alerts/idle-devices.test.ts has the short form.
test.runIf(IS_HUNT)(
  "an empty tank stays ignored when the clock is set back to a time at which it was full",
  async () => {
    await using simulation = createSimulation({ seed: seedOr(1) });
    const { site, addTank } = await addCellar(simulation);
    const tank = await addTank("fv-1");
    await tank.brew("Ale", "18=9?1.030 19=9", "black");
    await simulation.pass("40m");
    await tank.set({ mode: "empty" });
    await simulation.pass("2s");
    site.inject("power cut", { at: tank.board });
    await simulation.pass("624s");
    site.inject("wrong clock", { by: "1h", for: "1904s" });
    await simulation.pass("35m");
    expect(site.notifications.map(({ alert }) => alert.code)).not.toContain("DEVICE_SILENT");
  },
);
