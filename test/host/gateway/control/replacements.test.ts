// @module-tag slow
// @module-tag release
/** A lift station with real firmware is updated from cm to mm, and then replaced by boards that still count in cm. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { createSimulation } from "../../../../host/exports/testing.ts";
import type { Board } from "../../../../host/simulation/tools/site/devices/board.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import { createAppFolder } from "../../../support/boards/app-folder.ts";
import { byTier, IS_HUNT } from "../../../support/tier.ts";
import { draftRelease } from "../../../support/updates/draft-release.ts";

const SETTINGS = `site: lift
alerts:
  rules: [{ name: late, state: start, above: 280 }]
automations:
  - { name: storm, device: pit, event: storm, steps: [{ set: { stop: 30 } }] }
`;

function writeApp(times: number, [length, time, mass]: readonly string[]): string {
  const folder = createAppFolder(`replaced lift ${times}`);
  afterAll(() => rmSync(folder, { recursive: true }));
  const capabilities = ["pins", "adc", "telemetry", "shadow", "storage", "commands", "events", "log"];
  const manifest = { name: "lift", version: "1.0.0", language: "typescript", layout: "large", capabilities };
  writeFileSync(join(folder, "app.json"), JSON.stringify(manifest));
  writeFileSync(join(folder, "site.yaml"), SETTINGS);
  writeFileSync(
    join(folder, "app.ts"),
    `import { Analog, calibration, command, event, every, metric, setting, state, stored, Switch } from "tardigrade/app";
const probe = new Analog(0);
const level = metric("level", "cm", { filters: [calibration("probe", [[0, 0], [0.5, 200]])] });
const start = setting("start", ${120 * times}, { min: 0, max: ${300 * times}, unit: "${length}" });
const stop = setting("stop", ${40 * times}, { min: 0, max: ${times === 1 ? 300 : 9000}, unit: "${length}" });
const doses = setting("doses", [{ amount: 0 }], { fields: { amount: { type: "number", min: 0, max: 9000, unit: "${mass}" } } });
const speed = state("speed", 0, { isSettable: true });
const pump = new Switch("pump", 6, { offLevel: "low", isSettable: true, afterPowerCut: "restore" });
const runTime = stored("runTime", 0, { unit: "${time}" });
const place = stored("place", 0);
export function setup() {
  every(10_000, () => level.record(probe.measure()));
  runTime.add(0);
  command("work", { amount: { type: "number", min: 0, max: 9000 } }, ({ amount }) => runTime.add(amount));
  command("storm", {}, () => void event("storm"));
  command("dig", { to: { type: "number", min: 0, max: 9000 } }, ({ to }) => stop.set(to));
  command("tune", {}, () => {
    start.set(${250 * times});
    doses.set([{ amount: 500 }]);
    speed.set(80);
    pump.write(true);
    place.set(3);
  });
}`,
  );
  return folder;
}

const [FIRST, SECOND] = [writeApp(1, ["cm", "h", "kg"]), writeApp(10, ["mm", "min", "g"])];

async function open(nodes: number) {
  const simulation = createSimulation();
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(join(FIRST, "site.yaml"), { nodes });
  const board = (await site.addBoard("pit", join(FIRST, "app.ts"), { analog: () => 0.45 })) as Board<unknown>;
  await simulation.pass("1m");
  const ask = (verb: string, input: object) => site.request(verb, { device: "pit", ...input });
  const device = () => site.gateway.device("pit");
  return {
    site,
    board,
    ask,
    device,
    pass: simulation.pass.bind(simulation),
    command: (name: string, args = {}) => ask("command", { name, args, timeoutMs: 60_000 }),
    totals: () => Object.fromEntries(device()?.totals?.map(({ name, value }) => [name, value]) ?? []),
    alerts: (code: string) =>
      site.gateway.alerts().flatMap((one) => (one.code === code && !one.clearedMs ? one.message : [])),
  };
}

test.runIf(IS_HUNT)(
  "a replacement of another version gets settings and totals in its units, and starts nothing",
  async () => {
    const { site, board, ask, device, pass, command, totals, alerts } = await open(
      byTier({ short: 1, hunt: 3 }),
    );
    await command("calibrate-probe", { reference: 200 });
    await command("work", { amount: 500 });
    await ask("shadow/set", { desired: { doses: [{ amount: 2 }] }, enforce: true });
    await board.update(await draftRelease("1.1.0", join(SECOND, "app.ts")));
    await pass("15m");
    const doses = [{ amount: 2000 }];
    expect(site.gateway.shadow("pit").tables?.doses).toEqual({ reported: doses, desired: doses });
    await ask("shadow/set", { desired: { doses: null } });
    await command("storm");
    await command("tune");
    await command("work", { amount: 2400 });
    await pass("2m");
    expect(device()?.reported).toMatchObject({ start: 2500, stop: 300, pump: true });
    expect(alerts("RULE_MISMATCH").join()).toMatch(/^(?=.*30 still counts in cm)(?=.*280 has no unit)/);

    board.replace();
    await pass("3s");
    site.inject("crash", { at: site.ownerOf("pit"), for: "2m" });
    await pass("10m");
    expect(device()?.reported).toMatchObject({ start: 250, stop: 30, speed: 0, pump: false });
    expect(site.gateway.shadow("pit").tables?.doses?.reported).toEqual([{ amount: 0.5 }]);
    expect([totals(), Math.round(device()?.metrics[0]?.value ?? 0)]).toEqual([
      { runTime: 540, place: 0 },
      180,
    ]);
    expect(alerts("REPLACEMENT_INCOMPLETE")).toEqual([
      expect.stringContaining(
        "lacks the total place, the calibration probe, the setting speed of the old one",
      ),
    ]);

    await ask("device/replacement", { use: "old" });
    await ask("device/replacement", { use: "new", names: ["speed"] });
    await pass("2m");
    expect([totals(), Math.round(device()?.metrics[0]?.value ?? 0)]).toEqual([
      { runTime: 540, place: 3 },
      200,
    ]);
    expect([alerts("REPLACEMENT_INCOMPLETE"), device()?.reported?.speed]).toEqual([[], 0]);

    board.replace();
    await pass("2m");
    expect([alerts("REPLACEMENT_INCOMPLETE").join(), totals().runTime]).toEqual([
      expect.stringContaining("probe"),
      540,
    ]);
    await command("calibrate-probe", { reference: "200" });
    await pass("1m");
    expect(alerts("REPLACEMENT_INCOMPLETE").join()).not.toContain("probe");
  },
);

test("a replacement's loads wait for a calibration, also through a power cut without a link", async () => {
  const { site, board, ask, pass, command, device, alerts } = await open(1);
  await command("calibrate-probe", { reference: 200 });
  await pass("1m");
  board.replace();
  await pass("1m");
  site.inject("network outage", { at: board, for: "1m" });
  site.inject("power cut", { at: board, for: "1s" });
  await pass("3m");
  await ask("shadow/set", { desired: { pump: true } });
  await pass("5s");
  expect(device()?.reported?.pump).toBe(false);
  expect(alerts("REPLACEMENT_INCOMPLETE")).toEqual([expect.stringContaining("drives no load")]);
  await ask("device/replacement", { use: "old" });
  await pass("1m");
  await command("tune");
  await pass("5s");
  expect([device()?.reported?.pump, alerts("REPLACEMENT_INCOMPLETE")]).toEqual([true, []]);
});

test("a board that has just started takes no number before the gateway knows its app", async () => {
  const { site, board, device, pass } = await open(1);
  const reconnect = site.inject("network outage", { at: board });
  site.inject("power cut", { at: board, for: "1s" });
  await pass("5s");
  const entries = [{ key: "start", value: 25 }];
  board.virtual.setLink(true);
  board.virtual.receive(encodeMessage({ kind: "shadow", role: 0, version: 1, entries }));
  await pass("1s");
  board.virtual.setLink(false);
  reconnect();
  await pass("2m");
  expect([device()?.state, device()?.reported?.start]).toEqual(["online", 120]);
});

test("a total is added once, wherever the power fails, and keeps what the new board has counted", async () => {
  const { site, board, pass, command, totals } = await open(1);
  let expected = 0;
  let cuts = 0;
  for (let write = 1; cuts === write - 1; write += 1) {
    board.replace();
    let left = write;
    board.onFlashWrite = () => (--left === 0 ? "cut-after" : undefined);
    await pass("40s");
    board.onFlashWrite = () => undefined;
    if (left <= 0) cuts += 1;
    site.inject("power cut", { at: board, for: "2s" });
    site.inject("crash", { for: "5s" });
    await pass("2m");
    await command("work", { amount: 7 });
    expected += 7;
    await pass("7m");
    expect(totals().runTime, `with a cut after write ${write}`).toBe(expected);
    if (write === 1) cuts = 1;
  }
  expect(cuts).toBeGreaterThan(3);

  board.replace();
  board.replace();
  await pass("2s");
  await command("work", { amount: 5 });
  await pass("8m");
  expect(totals().runTime).toBe(expected + 5);
});

test.each([
  ["before the gateway has restored anything", "nothing"],
  ["just before the board connects again", "a new link"],
  ["just before the board restarts", "a power cut"],
  ["just before the board and the gateway restart", "a power cut of both"],
])("a change at the new board stands, also if it comes %s", async (_, next) => {
  const { site, board, device, pass, command } = await open(1);
  site.inject("power cut", { at: board, for: "1s" });
  await pass("1m");
  const before = device()?.boot;
  board.replace();
  while (device()?.boot === before) await pass(20);
  await pass(100);
  await command("tune");
  if (next === "a new link") for (const isUp of [false, true]) board.virtual.setLink(isUp);
  if (next.startsWith("a power cut")) {
    await pass(next.endsWith("both") ? 1000 : 200);
    site.inject("power cut", { at: board, for: "1s" });
    if (next.endsWith("both")) site.inject("crash", { at: site.ownerOf("pit"), for: "1s" });
  }
  await pass("2m");
  expect(device()?.reported?.start).toBe(250);
  expect(site.gateway.shadow("pit").tables?.doses?.reported).toEqual([{ amount: 500 }]);
});

test("a change at a new board whose app is on trial stands, also if the board and the gateway restart", async () => {
  const { site, board, device, pass, command } = await open(1);
  await board.update(await draftRelease("1.1.0", join(SECOND, "app.ts")));
  await pass("15m");
  // The spare's app has no room for this value, and its update has.
  await command("dig", { to: 5000 });
  await pass("1m");
  board.replace();
  await pass("2m");
  await board.update(await draftRelease("1.2.0", join(SECOND, "app.ts")));
  while (device()?.version !== "1.2.0") await pass(50);
  await pass("1s");
  await command("dig", { to: 700 });
  await pass("1s");
  expect(device()).toMatchObject({ firmware: { isOnTrial: true }, inherited: [{ name: "stop" }] });
  site.inject("crash", { for: "5m" });
  await pass("3m");
  site.inject("power cut", { at: board, for: "1s" });
  await pass("15m");
  expect([device()?.version, device()?.reported?.stop, device()?.inherited]).toEqual([
    "1.2.0",
    700,
    undefined,
  ]);
});
