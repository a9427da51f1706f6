// @module-tag hunt
// @module-tag release
/** A thermostat's values keep their meaning through updates, rollbacks, spare boards and a flash by cable. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Relay } from "../../../../boards/parts/relay.ts";
import { createSimulation } from "../../../../host/exports/testing.ts";
import type { Board } from "../../../../host/simulation/tools/site/devices/board.ts";
import { appWriter } from "../../../support/boards/written-app.ts";
import { draftRelease } from "../../../support/updates/draft-release.ts";

const write = appWriter();
const CAPABILITIES = ["shadow", "storage", "commands", "pins", "log"];

function writeApp(stop: string, band: string, doses: string, mode: string): string {
  const source = `import { command, setting, stored, Switch } from "tardigrade/app";
new Switch("heater", 6, { offLevel: "high", afterPowerCut: "on" });
const fields = { amount: { type: "number", min: 0, max: 900 } } as const;
const stop = setting(${stop});
const band = setting("band", ${band});
setting(${doses});
setting(${mode});
const hours = stored("hours", 0);
export function setup() {
  command("turn", { to: { type: "number", min: 0, max: 9000 } }, ({ to }) => stop.set(to));
  command("widen", { to: { type: "number", min: 0, max: 9000 } }, ({ to }) => band.set(to));
  command("work", {}, () => hours.add(100));
}`;
  const app = write([source], { name: "thermostat", language: "typescript", capabilities: CAPABILITIES });
  writeFileSync(join(dirname(app), "wiring.yaml"), "parts:\n  heater: { type: relay, pin: 6 }\n");
  writeFileSync(join(dirname(app), "site.yaml"), "site: farm\n");
  return app;
}

const FIRST = writeApp(
  '"stop", 40, { min: 0, max: 300, unit: "cm" }',
  '1, { unit: "Cel" }',
  '"doses", [{ amount: 0 }], { fields }',
  '"share", 10',
);
const renamedApp = (band: string): string =>
  writeApp(
    '"stopLevel", 400, { min: 0, max: 9000, unit: "mm", wasNamed: "stop" }',
    band,
    '"meals", [{ amount: 0 }], { fields, wasNamed: "doses" }',
    '"depth", 40, { wasNamed: "share", migrate: (saved) => 4 * Number(saved) }',
  );
const [SECOND, THIRD] = [renamedApp('1, { unit: "K" }'), renamedApp('2, { unit: "[degF]" }')];

async function open(app = FIRST) {
  const simulation = createSimulation();
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(join(dirname(app), "site.yaml"));
  const board = (await site.addBoard("one", app)) as Board<{ heater: Relay }>;
  const pass = simulation.pass.bind(simulation);
  await pass("1m");
  const ask = async (verb: string, input: object, device = "one"): Promise<void> => {
    await site.request(verb, { device, ...input });
    await pass("30s");
  };
  return {
    site,
    board,
    pass,
    ask,
    set: (desired: object) => ask("shadow/set", { desired }),
    reported: () => site.gateway.device("one")?.reported,
    table: (name: string) => site.gateway.shadow("one").tables?.[name]?.reported,
    alerts: () =>
      site.gateway.alerts().flatMap((one) => (one.clearedMs ? [] : `${one.message} ${one.cause}`)),
    update: async (version: string, next: string): Promise<void> => {
      await board.update(await draftRelease(version, next));
      await pass("15m");
    },
    revert: async (id: number): Promise<void> => {
      await site.request("rollout/steer", { id, action: "revert" });
      await pass("3m");
    },
  };
}

test("a band stays a difference from °C through K to °F and back, and goes to °F only through K", async () => {
  const { board, set, ask, reported, update, revert } = await open();
  await set({ band: 2 });
  await expect(board.update(await draftRelease("1.1.0", THIRD))).rejects.toThrow(
    "35.6 °F as a temperature, but 3.6 °F as a difference",
  );
  await update("1.2.0", SECOND);
  expect(reported()?.band).toBe(2);
  await set({ band: "5.4 °F" });
  expect(reported()?.band).toBe(3);
  await update("1.3.0", THIRD);
  expect(reported()?.band).toBe(5.4);
  await expect(set({ band: "2 °C" })).rejects.toThrow("Write the one that you mean");
  await set({ band: null });
  await ask("command", { name: "widen", args: { to: 9 } });
  await revert(2);
  expect(reported()?.band).toBe(5);
  await revert(1);
  expect(reported()?.band).toBe(5);
});

test("the latest decision about a renamed value wins under either name", async () => {
  const { set, reported, table, update, revert, alerts } = await open();
  await set({ stop: 55, doses: [{ amount: 1 }] });
  await update("1.1.0", SECOND);
  await set({ stopLevel: 660, meals: [{ amount: 2 }] });
  await revert(1);
  expect([reported()?.stop, table("doses")]).toEqual([66, [{ amount: 2 }]]);
  await set({ stop: 70 });
  await update("1.2.0", SECOND);
  expect(reported()?.stopLevel).toBe(700);
  await set({ stop: 80 });
  expect([reported()?.stopLevel, alerts()]).toEqual([800, []]);
});

test("a rollback finds a renamed value that was changed only at the board", async () => {
  const { ask, reported, update, revert, site, pass } = await open();
  await update("1.1.0", SECOND);
  await ask("command", { name: "turn", args: { to: 660 } });
  await revert(1);
  expect(reported()?.stop).toBe(66);
  await ask("command", { name: "turn", args: { to: 20 } });
  site.inject("crash", { for: "1m" });
  await pass("5m");
  expect(reported()?.stop).toBe(20);
});

test("a spare gets a renamed value under its old name, and one that it cannot take with its update", async () => {
  const { board, set, reported, table, update, pass, alerts } = await open();
  await set({ stop: 55, share: 20, doses: [{ amount: 1 }] });
  await update("1.1.0", SECOND);
  await set({ stopLevel: 660, depth: 99, meals: [{ amount: 2 }] });
  board.replace();
  await pass("3m");
  expect([reported()?.stop, table("doses"), board.parts.heater.isOn]).toEqual([66, [{ amount: 2 }], false]);
  expect(alerts()).toEqual([expect.stringMatching(/lacks the setting depth of .* has it as share/)]);
  await update("1.1.0", SECOND);
  expect(reported()).toMatchObject({ stopLevel: 660, depth: 99 });
  expect([table("meals"), alerts(), board.parts.heater.isOn]).toEqual([[{ amount: 2 }], [], true]);
});
