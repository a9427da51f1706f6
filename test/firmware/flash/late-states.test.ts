/** Changes of states during an outage, from a virtual board into the history, the alerts and the control of a site. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createSimulation, type Duration } from "../../../host/exports/testing.ts";
import type { StateTimeline } from "../../../host/model/service/devices.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const LONG = { timeout: 120_000 };
const MINUTE_MS = 60_000;
const APP = appWriter()(
  [
    `import { Analog, every, state } from "tardigrade/app";
const dial = new Analog(0);
const door = state("door", false);
const mode = state("mode", "shut");
const count = state("count", 0);
export function setup() {
  every(1000, () => {
    const level = dial.measure(0, 1) ?? 0;
    door.set(level > 0.5);
    mode.set(level > 0.5 ? "open" : "shut");
    if (level > 0.9) count.set(count.value + 1);
  });
}`,
  ],
  { language: "typescript", capabilities: ["shadow", "adc"] },
);

async function open(settings = "") {
  const file = join(dirname(APP), "site.yaml");
  writeFileSync(file, `site: farm\ntimeZone: UTC\nplain: { families: [tasmota] }\n${settings}`);
  const simulation = createSimulation();
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(file);
  let dial = 0;
  const board = await site.addBoard("one", APP, { analog: () => dial });
  const pass = simulation.pass.bind(simulation);
  /** Sets the door, lets time pass, and returns when it was set. */
  const door = async (isOpen: boolean, time: Duration, level = isOpen ? 0.7 : 0): Promise<number> => {
    const { nowMs } = simulation;
    dial = level;
    await pass(time);
    return nowMs;
  };
  const changes = async (state: string) =>
    ((await site.request("state/history", { device: "one", state, limit: 1000 })) as StateTimeline).changes;
  await door(false, "1m");
  return { site, board, pass, door, changes };
}

const near = (timeMs: number): unknown => expect.closeTo(timeMs + 500, -3.4);

test.each([
  ["in RAM", "20s"],
  ["in flash", "20m"],
] as const)(
  "a change that has waited %s is in the history at its own time, and once",
  LONG,
  async (_, time) => {
    const { site, board, pass, door, changes } = await open();
    const timesMs = [await door(true, "2s"), await door(false, "1m")];
    const end = site.inject("network outage", { at: board });
    timesMs.push(await door(true, time), await door(false, "10s"));
    end();
    await pass("2m");
    const history = (on: unknown, off: unknown) =>
      timesMs.map((timeMs, at) => ({ timeMs: near(timeMs), value: at % 2 === 0 ? on : off }));
    expect((await changes("door")).slice(1)).toEqual(history(true, false));
    expect((await changes("mode")).slice(1)).toEqual(history("open", "shut"));
  },
);

test("the history follows a restart during an outage, and ends with the present value", LONG, async () => {
  const { site, board, pass, door, changes } = await open();
  const end = site.inject("network outage", { at: board });
  for (const afterCut of ["5m", "3s"] as const) {
    await door(true, "5m");
    site.inject("power cut", { at: board, for: "10s" });
    await door(false, "10s");
    await pass(afterCut);
  }
  end();
  await pass("2m");
  expect((await changes("door")).map(({ value }) => value)).toEqual([false, true, false, true, false]);
});

test("a number that changes every second is kept once a minute", { ...LONG, tags: "slow" }, async () => {
  const { site, board, pass, door, changes } = await open();
  const end = site.inject("network outage", { at: board });
  await door(true, "60m", 1);
  await door(true, "2m");
  end();
  await pass("2m");
  const counts = (await changes("count")).filter(({ value }) => value !== null);
  expect(counts.length).toBeGreaterThan(85);
  expect(counts.length).toBeLessThan(100);
  expect(counts.at(-1)?.value).toBe(3600);
});

test("a rule reports a door that was open during an outage", { ...LONG, tags: "slow" }, async () => {
  const { site, board, pass, door } = await open(`alerts:
  rules:
    - { name: door-open, state: door, equals: true, forSeconds: 600 }
    - { name: by-formula, device: one, when: 'door && mode == "open"', forSeconds: 600 }`);
  const end = site.inject("network outage", { at: board });
  await door(true, "20m");
  await door(false, "5m");
  end();
  await pass("5m");
  const alerts = JSON.stringify(await site.request("alerts", {}));
  for (const rule of ["door-open", "by-formula"]) expect(alerts).toContain(rule);
});

test.each([false, true])(
  "late changes switch nothing if the door is %s before and after",
  LONG,
  async (isOpen) => {
    const { site, board, pass, door } = await open(`
outputs: [{ name: fan, device: tasmota-fan, state: power, while: 'device("one").door', ifUnknown: ${isOpen} }]
interlocks: [{ name: guard, device: tasmota-saw, state: power, while: 'device("one").door' }]
automations:
  - { name: bell, device: one, when: ${isOpen ? "not door" : "door"}, steps: [{ device: tasmota-bell, set: { power: true } }] }`);
    const plugs = ["fan", "saw", "bell"].map((name) => site.addTasmotaPlug(name));
    await door(isOpen, "2m");
    await site.request("shadow/set", { device: "tasmota-bell", desired: { power: false } });
    if (!isOpen) await site.request("shadow/set", { device: "tasmota-saw", desired: { power: false } });
    await pass("1m");
    const seen = new Set<string>();
    const watch = async (minutes: number): Promise<void> => {
      for (let ms = 0; ms < minutes * MINUTE_MS; ms += 250) {
        seen.add(plugs.map(({ isOn }) => isOn).join());
        await pass("250ms");
      }
    };
    const end = site.inject("network outage", { at: board });
    for (const time of ["3m", "2s"] as const) {
      await door(!isOpen, time);
      await door(isOpen, "2s");
    }
    end();
    await watch(1);
    site.inject("crash", { at: site.nodes[0], for: "5s" });
    await watch(1);
    expect([...seen]).toEqual([`${isOpen},false,false`]);
  },
);
