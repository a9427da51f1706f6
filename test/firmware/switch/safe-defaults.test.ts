/** The safeguards of a load need no option: not when the app stops, not after a restart, and not on a replacement board. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Mcp23017 } from "../../../boards/parts/mcp23017.ts";
import type { Pcf8574 } from "../../../boards/parts/pcf8574.ts";
import type { Relay } from "../../../boards/parts/relay.ts";
import { createSimulation } from "../../../host/exports/testing.ts";
import type { Board } from "../../../host/simulation/tools/site/devices/board.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const LONG = { timeout: 120_000 };
const write = appWriter();

/** Returns the paths of the app and of its site's settings. */
function writeSite(source: string, capabilities: string[], wiring: string, settings = ""): [string, string] {
  const app = write([source], { language: "typescript", capabilities });
  const site = join(dirname(app), "site.yaml");
  writeFileSync(join(dirname(app), "wiring.yaml"), `parts:${wiring}`);
  writeFileSync(site, `site: farm\ntimeZone: UTC\n${settings}`);
  return [app, site];
}

async function open<Parts>([app, settings]: [string, string]) {
  const simulation = createSimulation();
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(settings);
  const board = (await site.addBoard("one", app, { allowTraps: app === PUMP[0] })) as Board<Parts>;
  const command = (name: string) => site.request("command", { device: "one", name });
  return { site, board, command, pass: simulation.pass.bind(simulation) };
}

const PUMP = writeSite(
  `import { command, I2c, Mcp23017, Output, Pcf8574, Switch } from "tardigrade/app";
const pump = new Switch("pump", 6, { offLevel: "high", afterPowerCut: "on" });
const plain = new Output(7);
const bus = new I2c(16, 17);
const [mcp, pcf] = [new Mcp23017(bus), new Pcf8574(bus, 0x21)];
export function setup() {
  command("on", {}, () => { mcp.write(9, "high"); pcf.write(1, "low"); plain.write(false); });
  command("trap", {}, () => { throw new Error("broken"); });
}`,
  ["shadow", "pins", "i2c", "commands"],
  `
  pump: { type: relay, pin: 6 }
  plain: { type: relay, pin: 7 }
  mcp: { type: mcp23017, sda: 16, scl: 17 }
  pcf: { type: pcf8574, sda: 16, scl: 17, address: 33 }`,
  `plain: { families: [zigbee2mqtt] }
interlocks: [{ name: leak, device: one, state: pump, while: 'device("zigbee2mqtt-floor").water_leak' }]`,
);

test("a hold outlasts a restart without a link, although app.json lacks the storage", LONG, async () => {
  const { site, board, pass } = await open<{ pump: Relay }>(PUMP);
  const floor = { water_leak: false };
  const sensor = site.addZigbeeSensor("floor", () => floor);
  await pass("20s");
  sensor.report();
  await pass("1m");
  expect(board.parts.pump.isOn).toBe(true);
  floor.water_leak = true;
  sensor.report();
  await pass("1m");
  const { starts } = board.parts.pump;
  site.inject("network outage", { at: board, for: "30m" });
  site.inject("power cut", { at: board, for: "10s" });
  await pass("5m");
  expect(board.parts.pump).toMatchObject({ isOn: false, starts });
});

test(
  "a plain output and an expander are as at power-on until a write, and when the app stops",
  LONG,
  async () => {
    const { site, board, pass, command } = await open<{ plain: Relay; mcp: Mcp23017; pcf: Pcf8574 }>(PUMP);
    const { parts } = board;
    await pass("5s");
    const levels = () => [parts.plain.isOn, parts.mcp.outputs, parts.pcf.levels];
    expect([parts.plain.starts, ...levels()]).toEqual([0, false, 0, 0xff]);
    // The last trap leaves the app stopped, so no setup() follows it.
    for (let traps = 0; traps < 9; traps += 1) {
      await command("on");
      expect(levels()).toEqual([true, 0x200, 0xfd]);
      await command("trap").catch(() => {});
      await pass("2s");
      expect(levels()).toEqual([false, 0, 0xff]);
    }
    await pass("2s");
    expect(site.gateway.device("one")?.stopped).toBe("APP_ISOLATED");
  },
);

const FEEDER = writeSite(
  `import { command, dailyAmount, every, metric, Output, Switch, setting, twoPointControl } from "tardigrade/app";
const heater = new Switch("heater", 6, { offLevel: "high" });
const lamp = new Output(7, { offLevel: "high" });
const target = setting("target", 25);
const water = metric("water", "Cel");
const fed = dailyAmount("fed", "g", { max: () => 150 });
export function setup() {
  lamp.write(target.value > 22);
  every(100, () => water.record(20));
  twoPointControl(water, heater, { target: () => target.value, effect: "raises", below: 2, above: 2, timeoutMs: 5000 });
  command("feed", {}, () => fed.take(60));
  command("tune", {}, () => void target.set(20));
}`,
  ["shadow", "pins", "commands", "telemetry", "storage"],
  `
  heater: { type: relay, pin: 6 }
  lamp: { type: relay, pin: 7 }`,
);

const openFeeder = () => open<{ heater: Relay; lamp: Relay }>(FEEDER);

test("a replacement drives nothing by its defaults, and goes on from the day's amount", LONG, async () => {
  const { site, board, pass, command } = await openFeeder();
  await pass("5s");
  expect([board.parts.heater.isOn, board.parts.lamp.isOn]).toEqual([true, true]);
  await command("tune");
  await command("feed");
  await pass("10s");
  board.replace();
  await pass("20s");
  // The water is within the band of the real target, where a heater that the default has asked for would run.
  expect([board.parts.heater.starts, board.parts.lamp.starts]).toEqual([0, 0]);
  expect([await command("feed"), await command("feed")]).toMatchObject([{ result: true }, { result: false }]);
  await pass("2s");
  expect(site.gateway.device("one")?.metrics.find(({ name }) => name === "fed")?.value).toBe(120);
});

test("a new board without a gateway starts by itself, and follows the gateway that comes", {
  ...LONG,
  tags: "slow",
}, async () => {
  const { site, board, pass, command } = await openFeeder();
  await pass("5s");
  await command("tune");
  await pass("10s");
  site.inject("network outage", { at: board, for: "1m" });
  board.replace();
  await pass("25s");
  expect(board.parts.heater.isOn).toBe(false);
  await pass("10s");
  expect(board.parts.heater.isOn).toBe(true);
  await pass("90s");
  expect(board.parts.heater.isOn).toBe(false);
});

test("the build fails if labels leave no room for a switch's status, without which it cannot be held", {
  ...LONG,
  tags: "slow",
}, async () => {
  const labels = [118, 122, 128].map((bytes, at) => `state("s${at}", 0, { label: "${"x".repeat(bytes)}" });`);
  const source = `import { state, Switch } from "tardigrade/app";
const pump = new Switch("pump", 6, { offLevel: "high" });
export function setup() { ${labels.join("")} }`;
  await expect(open(writeSite(source, ["shadow", "pins"], " {}"))).rejects.toThrow(
    /descriptions of all states/,
  );
});
