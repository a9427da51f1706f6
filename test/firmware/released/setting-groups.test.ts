// @module-tag slow
// @module-tag release
/**
 * Records take over what an app of 0.7.0 has saved with `settingGroup()` and `parse`. That version's `tardi release` has
 * built groups-0.7.0.wasm.gz. The app has these values, and its command `tune` sets those in brackets:
 *
 *   group day    from 6 h (7), to 22, isLit false (true), scene "plain" ("Süd")
 *   group band   low 1 (3), steps "1" ("4 5") with `parse`
 *   group fan    speed 1 (9)
 *   settings     nightFrom 23 (21), and with `parse` rooms "hall" ("hall bath") and times "6" ("6 18")
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { buildRelease, createSimulation } from "../../../host/exports/testing.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { IS_HUNT } from "../../support/tier.ts";

const folder = scratchFolder();
const RELEASED = join(folder, "groups.wasm");
writeFileSync(RELEASED, gunzipSync(readFileSync(join(import.meta.dirname, "groups-0.7.0.wasm.gz"))));
writeFileSync(join(folder, "tardigrade.yaml"), "site: home\n");

const write = appWriter();
const appOf = (...lines: string[]): string =>
  write(
    [
      'import { setting } from "tardigrade/app";',
      'const NUMBER = { type: "number", min: 0, max: 1440 } as const;',
      ...lines,
      "export function setup() {}",
    ],
    {
      name: "groups",
      version: "2.0.0",
      language: "typescript",
      layout: "large",
      tables: "large",
      capabilities: ["shadow", "storage", "commands", "pins"],
    },
  );
const CONVERTED = appOf(
  `setting("day", { from: 360, to: 22, isLit: false, scene: "plain", added: 5 }, { wasNamed: "day", fields: {
    from: { ...NUMBER, unit: "min" }, to: NUMBER, isLit: { type: "boolean" }, scene: { type: "string" }, added: NUMBER } });`,
  `setting("range", { least: 1, count: 1 }, { fields: { least: NUMBER, count: NUMBER }, wasNamed: "band",
    migrate: ({ low, steps }) => ({ least: low, count: String(steps).split(" ").length }) });`,
  'setting("night", { from: 23 }, { fields: { from: NUMBER }, wasNamed: "night" });',
  'setting("fanSpeed", 1, { wasNamed: "fanSpeed" });',
  'setting("rooms", "hall", { check: (text) => text !== "" });',
  `setting("hours", { on: 6, off: 6 }, { fields: { on: NUMBER, off: NUMBER }, wasNamed: "times", migrate: (saved: unknown) => {
    const [on, off] = String(saved).split(" ").map(Number); return { on, off }; } });`,
);
const DAY = { from: 420, to: 20, isLit: true, scene: "Süd", added: 5 };
const TABLES = {
  day: { reported: DAY },
  range: { reported: { least: 3, count: 2 } },
  night: { reported: { from: 21 } },
  hours: { reported: { on: 6, off: 18 } },
};
const SLOW = { timeout: 240_000 };

async function inService() {
  const run = await (await buildRelease(RELEASED, { board: "virtual" })).start();
  await run.gateway.command("tune");
  await run.gateway.setDesired({ dayTo: 20 });
  await run.gateway.setDesired({ dayTo: null });
  return run;
}

test(
  "records take over groups and parsed settings, and a rollback finds those as they were",
  SLOW,
  async () => {
    const { board, clock, gateway } = await inService();
    const before = gateway.shadow().reported;
    await board.update(await buildRelease(CONVERTED, { board: "virtual" }), { cutPower: "trial" });
    expect(gateway.shadow()).toMatchObject({ reported: { fanSpeed: 9, rooms: "hall bath" }, tables: TABLES });

    await gateway.setDesired({ day: { ...DAY, to: 19 } });
    await gateway.setDesired({ day: null });
    await board.powerCut();
    await clock.advance("5s");
    expect(gateway.shadow().tables?.day).toEqual({ reported: { ...DAY, to: 19 } });

    await board.rollBack();
    expect([gateway.shadow().reported, gateway.errors()]).toEqual([before, []]);
  },
);

test("a board with saved values is not taken for a new one, whose loads would wait", SLOW, async () => {
  const { board, gateway } = await inService();
  const app = appOf(
    'import { Switch } from "tardigrade/app";',
    'const pump = new Switch("pump", 6, { offLevel: "low" });',
    'const rooms = setting("rooms", "hall");',
    'setTimeout(() => { pump.write(true); rooms.set("on " + pump.isOn); }, 1);',
  );
  await board.update(await buildRelease(app, { board: "virtual" }));
  expect(gateway.shadow().reported.rooms).toBe("on true");
});

test.runIf(IS_HUNT)("a record that would lose a group's values fails its trial", SLOW, async () => {
  const { board } = await inService();
  const careless = appOf(
    'setting("day", { from: 6 }, { fields: { from: NUMBER } });',
    'setting("band", { low: 1 }, { fields: { low: { type: "number", min: 0, max: 2 } }, wasNamed: "band" });',
    'setting("fan", { rate: 1 }, { fields: { rate: NUMBER }, wasNamed: "fan" });',
  );
  await expect(board.update(await buildRelease(careless, { board: "virtual" }))).rejects.toThrow(
    /"day" does not fit.*"band" does not fit.*"fan" does not fit/s,
  );
});

async function atSite() {
  const simulation = createSimulation({ seed: 1 });
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(join(folder, "tardigrade.yaml"));
  const board = await site.addBoard("one", RELEASED);
  await simulation.pass("10s");
  const set = (desired: Record<string, number>) => site.gateway.setDesired("one", desired);
  return { simulation, site, board, set, shadow: () => site.gateway.shadow("one") };
}

test.runIf(IS_HUNT)("the plan lets the conversion pass, and a decision keeps its value", SLOW, async () => {
  const { simulation, site, board, set, shadow } = await atSite();
  await site.request("command", { device: "one", name: "tune" });
  void set({ dayTo: 20 });
  await simulation.pass("5s");
  await board.update("2.0.0", CONVERTED);
  await simulation.pass("2m");
  expect(shadow()).toMatchObject({ desired: { dayTo: 20 }, tables: TABLES });
  expect(site.gateway.alerts()).toEqual([]);
});

test("a request that has not reached the group becomes a request for the record", SLOW, async () => {
  const { simulation, site, board, set, shadow } = await atSite();
  const restore = site.inject("power cut", { at: board });
  void set({ dayFrom: 8 });
  await simulation.pass("5s");
  await board.replace({ app: CONVERTED });
  restore();
  await simulation.pass("2m");
  expect(shadow().tables?.day).toMatchObject({ reported: { from: 480, to: 22 }, desired: { from: 480 } });
  expect(Object.keys(shadow().desired)).toEqual(["day"]);
});
