// @module-tag slow
/** A board with a duty cycle neither reports a default as a state, nor drives a load by the defaults of a replacement. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { createSimulation, type Relay } from "../../../host/exports/testing.ts";
import type { Board } from "../../../host/simulation/tools/site/devices/board.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";

const write = apiAppWriter();
const SOURCE = `const valve = new Output(6, { offLevel: "high" });
const litres = setting("litres", 40), given = dailyAmount("given", "l", { max: () => 100 });
const probe = metric("probe", "", { filters: [calibration("scale", [[0, 0], [1, 100]])] });
const leak = state("leak", false), wakes = state("wakes", 0), phase = state("phase", "new");
export function setup() {
  dutyCycle({ everyMs: 600_000 }, async ({ cause }) => {
    if (cause === "start") { leak.set(true); phase.set("läuft"); }
    wakes.set(wakes.value + 1);
    probe.record(0.5);
    if (!given.take(litres.value)) return;
    valve.write(true);
    await sleep(100);
    valve.write(false);
  });
}`;

test("the build refuses the loads of an app that has settings, and sleeps by itself", async () => {
  const path = write(
    `const power = new Sleep(), litres = setting("litres", 40), lamp = new Output(8);
const valve = new Output(6, { offLevel: "high" });
const probe = new Output(7, { offLevel: "low" }); // tardi-expect-refusal
export function setup() { for (const one of [lamp, valve, probe]) one.write(litres.value > 0); power.begin(9); }`,
    { capabilities: ["pins", "shadow", "storage", "sleep"] },
  );
  await expect(buildApp({ path, board: "virtual", isDraft: true })).rejects.toThrow(
    /^\S*app\.ts:2: [^\n]*Sleep with dutyCycle\(\)[^\n]*\nIf the app/,
  );
}, 120_000);

describe.for(IS_HUNT ? ["esp32-c3", "pico"] : ["esp32-c3"])("%s", { timeout: 120_000 }, (name) => {
  const capabilities = ["pins", "shadow", "storage", "telemetry", "commands", "log", "events", "sleep"];
  const app = write(SOURCE, { capabilities, layout: "large", ...(name !== "pico" && { board: name }) });
  const settings = join(dirname(app), "site.yaml");
  writeFileSync(join(dirname(app), "wiring.yaml"), "parts:\n  valve: { type: relay, pin: 6 }");
  writeFileSync(settings, "site: farm\ntimeZone: UTC\n");

  /** The board has given 40 l of the day's 100. */
  async function open() {
    const simulation = createSimulation();
    onTestFinished(() => simulation.close());
    const site = await simulation.addSite(settings);
    const board = (await site.addBoard("one", app)) as Board<{ valve: Relay }>;
    const pass = simulation.pass.bind(simulation);
    const ask = (verb: string, input: object) => site.request(verb, { device: "one", ...input });
    const set = (desired: object) => ask("shadow/set", { desired });
    await pass("1m");
    return { site, board, pass, ask, set, starts: () => board.parts.valve.starts };
  }

  test("states survive a power-down", async () => {
    const { site, pass } = await open();
    await pass("20m");
    expect(site.gateway.device("one")?.reported).toMatchObject({ leak: true, wakes: 3, phase: "läuft" });
  });

  test("a replacement goes on from the day's amount", async () => {
    const { board, pass, starts } = await open();
    expect(starts()).toBe(1);
    board.replace();
    await pass("1m");
    expect(starts()).toBe(1);
    await pass("30m");
    expect(starts()).toBe(1);
  });

  test("a replacement that waits for a person sleeps with safe loads, and starts after the decision", async () => {
    const { site, board, pass, ask, set, starts } = await open();
    await set({ litres: 1, scale: { first: 0.1, second: 0.9 } });
    await pass("21m");
    board.replace();
    await pass("45m");
    expect([starts(), site.gateway.device("one")?.reported?.wakes]).toEqual([0, 5]);
    await ask("device/replacement", { use: "old" });
    await pass("35m");
    // The restart before the loads start has reset the count.
    const { litres, wakes } = site.gateway.device("one")?.reported ?? {};
    expect([starts() > 0, litres, Number(wakes) < 5]).toEqual([true, 1, true]);
  });

  test("a new board without a gateway starts after half a minute, and does not wait again", async () => {
    const { site, board, pass, starts } = await open();
    site.inject("network outage", { at: board, for: "1h" });
    board.replace();
    await pass("25s");
    expect(starts()).toBe(0);
    await pass("12m");
    expect(starts()).toBe(2);
  });
});
