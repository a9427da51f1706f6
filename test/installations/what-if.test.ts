// @module-tag slow
// @module-tag release
/** `tardi what-if` finds flaws that are planted in the examples, and its fixes remove them. */
import { createHash } from "node:crypto";
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Document, parseDocument } from "yaml";
import { pathOfKey } from "../../host/config/overrides.ts";
import { EXAMPLE_NAMES } from "../../host/develop/example-names.ts";
import { loadBuilder } from "../../host/develop/simulation-file.ts";
import type { Duration } from "../../host/simulation/tools/firmware/test-clock.ts";
import { SiteSimulation } from "../../host/simulation/tools/site/simulation.ts";
import type { Report, Row } from "../../host/simulation/tools/what-if/report.ts";
import { scratchFolder, tardi } from "../support/command-line.ts";
import { blocks } from "../support/documents.ts";
import { ROOT } from "../support/processes.ts";
import { drawVariants, IS_HUNT } from "../support/tier.ts";

const root = scratchFolder();
const LONG = { timeout: 600_000 };
/** The shop of the cold chain without its freezers, whose app would have to be built. */
const SHOP = `export default async (simulation) => {
  const site = await simulation.addSite(new URL("tardigrade.yaml", import.meta.url));
  site.addModbusDevice("mains", { read: ({ start }) => [0, 1500, 1, 0].slice(start) });
  const zigbee = site.addZigbeeBridge();
  zigbee.addSensor("floor", () => ({ water_leak: false }));
  zigbee.addSensor("store-room", () => ({ temperature: 18, humidity: 50 }));
  site.addTasmotaPlug("ice-maker", { watts: 300 }).switch(true);
  simulation.always("this check is left out", () => false);
  return site;
};`;
const OVERLOAD = {
  name: "overload",
  device: "tasmota-ice-maker",
  state: "power",
  while: 'device("mains").power > 9000',
  maxAgeSeconds: 1200,
};

const LEAK = {
  ...OVERLOAD,
  name: "leak",
  while: 'device("zigbee2mqtt-floor").water_leak',
  maxAgeSeconds: 2400,
};

function shop(name: string, edit: (settings: Document) => void) {
  const file = join(root, name, "tardigrade.yaml");
  const settings = parseDocument(
    readFileSync(join(ROOT, "docs/examples/cold-chain/tardigrade.yaml"), "utf8"),
  );
  const save = (): void => writeFileSync(file, String(settings));
  mkdirSync(join(root, name));
  writeFileSync(join(root, name, "simulation.mjs"), SHOP);
  edit(settings);
  save();
  const whatIf = async (words: string): Promise<Report & { readonly isOk: boolean }> => {
    const text = await tardi(`what-if ${words} --json --config ${file}`);
    return { ...JSON.parse(text.replace(/exit 1$/, "")), isOk: !text.endsWith("exit 1") };
  };
  const applyFixes = (rows: readonly Row[]): void => {
    for (const fix of new Map(
      rows.flatMap(({ fixes }) => fixes).map((one) => [JSON.stringify(one), one]),
    ).values())
      if (fix.action === "add") settings.addIn(pathOfKey(fix.key), fix.value);
      else if (fix.action === "set") settings.setIn(pathOfKey(fix.key), fix.value);
      else if (fix.action === "remove") settings.deleteIn(pathOfKey(fix.key));
    save();
  };
  return { file, whatIf, applyFixes };
}

/** Runs a simulation, and writes what its first node has stored into a real data folder. */
async function live(program: string, data: string, time: Duration): Promise<void> {
  await using simulation = new SiteSimulation();
  simulation.always = () => () => undefined;
  await (await loadBuilder(program))(simulation);
  await simulation.pass(time);
  const [node] = simulation.sites.flatMap(({ nodes }) => nodes);
  await node?.storage.saveTo(data);
  if (node && existsSync(node.data)) cpSync(node.data, data, { recursive: true, force: false });
}

const keysOf = ({ rows }: Report) =>
  Object.fromEntries(rows.map(({ id, fixes }) => [id, fixes.map((fix) => "key" in fix && fix.key)]));

test.runIf(IS_HUNT)(
  "six planted flaws are found, and the lines that it suggests remove them",
  LONG,
  async () => {
    const { file, whatIf, applyFixes } = shop("planted", (settings) => {
      settings.delete("heartbeat");
      settings.set("interlocks", settings.createNode([{ ...OVERLOAD, ifUnknown: "hold" }, LEAK]));
      settings.setIn(["alerts", "ignore"], settings.createNode([{ device: "zigbee2mqtt-store-room" }]));
      settings.deleteIn(["alerts", "rules", 2]);
    });
    const words =
      "sensor:mains/power device:zigbee2mqtt-floor device:zigbee2mqtt-store-room receiver:staff node";
    const flawed = await whatIf(words);
    expect(keysOf(flawed)).toEqual({
      "sensor:mains/power": ["interlocks[0].ifUnknown"],
      "device:zigbee2mqtt-floor": ["alerts.rules", "interlocks[1].while"],
      "device:zigbee2mqtt-store-room": ["alerts.ignore[0]"],
      "receiver:staff": ["alerts.receivers"],
      node: ["heartbeat"],
    });
    const [hold] = flawed.rows;
    const line =
      readFileSync(file, "utf8")
        .split("\n")
        .findIndex((text) => text.includes("ifUnknown")) + 1;
    expect(flawed.isOk).toBe(false);
    expect(flawed.rows[1]?.fixes[0]).toMatchObject({ value: { metric: "battery", severity: "critical" } });
    expect(hold).toMatchObject({
      blind: [{ kind: "interlock", name: "overload" }],
      outputs: ["The output power of tasmota-ice-maker stays on."],
      fixes: [{ place: `${file}:${line}` }],
    });

    applyFixes(flawed.rows);
    const fixed = await whatIf(words);
    expect(fixed.rows.map(({ verdict }) => verdict)).toEqual(Array(5).fill("attended"));
    expect(fixed.isOk).toBe(true);
    expect(fixed.rows[0]?.outputs.join()).toMatch(/ice-maker goes off within \d+ min/);
    expect(fixed.rows[1]?.outputs.join()).toContain("ice-maker goes off");
    expect(fixed.rows[4]?.told).toMatchObject([{ receiver: "heartbeat" }]);
  },
);

test("a misspelt rule, quiet hours and a watchdog on the same machine are unattended", LONG, async () => {
  const { whatIf, applyFixes } = shop("trusting", (settings) => {
    const rule = { name: "hot", device: "zigbee2mqtt-store-room", metric: "temprature", above: 30 };
    settings.addIn(["alerts", "rules"], { ...rule, severity: "critical" });
    settings.setIn(
      ["alerts", "maintenance"],
      settings.createNode([{ name: "day", from: "04:00", to: "03:00" }]),
    );
    settings.set("interlocks", [OVERLOAD]);
    settings.set("heartbeat", { url: "http://127.0.0.1:3001/push" });
  });
  const flawed = await whatIf("rule:hot bus mains");
  expect(keysOf(flawed)).toEqual({
    "rule:hot": [false],
    "bus:127.0.0.1:5021": ["alerts.maintenance[0]"],
    mains: ["heartbeat"],
  });
  expect(flawed.rows.map(({ verdict }) => verdict)).toEqual(Array(3).fill("unattended"));
  expect(flawed.rows[0]?.reasons.join()).toMatch(/tardigrade.yaml:\d+.*temperature/);
  applyFixes(flawed.rows);
  expect((await whatIf("bus mains")).isOk).toBe(true);
});

test("an MQTT topic is no person", LONG, async () => {
  const { whatIf } = shop("topic", (settings) =>
    settings.setIn(["alerts", "receivers"], [{ name: "flows", type: "mqtt" }]),
  );
  expect((await whatIf("bus")).rows).toMatchObject([
    { verdict: "unattended", told: [], reasons: [expect.stringContaining("Only programs are told (flows)")] },
  ]);
});

test("a full disk blinds an interlock that reads a window, and no other", LONG, async () => {
  const average = { ...OVERLOAD, name: "average", while: 'movingMean(device("mains").power, 5m) > 9000' };
  const { whatIf } = shop("full", (settings) =>
    settings.set("interlocks", [OVERLOAD, { ...average, maxAgeSeconds: 120, ifUnknown: "hold" }]),
  );
  const [row] = (await whatIf("disk")).rows;
  expect(row?.blind.filter(({ kind }) => kind === "interlock")).toEqual([
    { kind: "interlock", name: "average" },
  ]);
  expect(row).toMatchObject({ verdict: "unattended", fixes: [{ key: "interlocks[1].ifUnknown" }] });
});

test.runIf(IS_HUNT)(
  "stand-ins get only the patience that the gateway has learnt, also across a restart",
  LONG,
  async () => {
    const { whatIf } = shop("young", (settings) => {
      settings.setIn(["alerts", "rules"], []);
      settings.delete("automations");
      const rule = (family: string) => ({
        family,
        topic: `${family}/{device}`,
        fields: [{ metric: "level" }],
      });
      settings.setIn(["plain", "rules"], [rule("s"), { ...rule("stated"), silentSeconds: 60 }]);
    });
    // The fridge's pauses are too uneven for a rhythm, but only by the one that a stand-in leaves out.
    const program = join(root, "young/life.mjs");
    writeFileSync(
      program,
      `export default async (simulation) => {
      const site = await simulation.addSite(new URL("tardigrade.yaml", import.meta.url));
      const [fridge, probe] = [site.addMqttDevice("s-fridge"), site.addMqttDevice("stated-probe")];
      simulation.every("20s", () => probe.publish("stated/probe", "1"));
      for (let at = 1; at <= 18; at += 1)
        simulation.after(at * 20_000 + (at > 15 ? 60_000 : 0), () => fridge.publish("s/fridge", "4"));
      return site;
    };`,
    );
    await live(program, join(root, "young/data"), "8m");
    const reasonOf = async (words: string) => (await whatIf(`${words} --no-simulation`)).rows[0]?.reasons[0];
    expect(await reasonOf("device:s-fridge")).toContain("Nobody is told within 60 min");
    // A gateway that has just started gives its devices two minutes to connect.
    expect(await reasonOf("device:stated-probe --within 130s")).toContain("during a restart");
  },
);

test("the README's command prints what the README shows", LONG, async () => {
  const [command = "", ...shown] = blocks("README.md", "console").join("").split("\n…\n");
  const text = await tardi(command.replace("$ npm run tardi -- ", ""));
  expect(shown).not.toEqual([]);
  for (const part of shown) expect(text).toContain(part);
});

test("a site without a receiver is told what to add, after what could not be simulated", LONG, async () => {
  const { file } = shop("deaf", (settings) => settings.deleteIn(["alerts", "receivers"]));
  const text = await tardi(`what-if freezer-1 bridge --config ${file}`);
  expect(text).toMatch(/Unattended\n\nbridge:zigbee2mqtt .*no receiver.*Not simulated\n\ndevice:freezer-1 /s);
  expect(text).toContain("- { name: phone, type: ntfy, urlEnv: PHONE_NTFY }");
  expect(text).toMatch(/2 failures: 1 unattended, 1 not simulated\.\nexit 1$/);
  expect(await tardi(`what-if brige --config ${file}`)).toContain('no failure "brige". Did you mean bridge?');
});

test.runIf(IS_HUNT)(
  "stand-ins from a data folder fail as their devices do, and the folder stays as it is",
  LONG,
  async () => {
    const { whatIf } = shop("stored", (settings) => {
      settings.set("mqtt", { mode: "external", url: "mqtt://127.0.0.1:1" });
      settings.set("interlocks", [LEAK]);
    });
    const data = join(root, "stored/data");
    await live(join(root, "stored/simulation.mjs"), data, "100m");
    // Each reader of the database registers in its lock file.
    const contents = () =>
      globSync("**/*", { cwd: data, exclude: ["**/lock.mdb"] }).map((path) => {
        const full = join(data, path);
        return statSync(full).isFile()
          ? path + createHash("sha256").update(readFileSync(full)).digest("hex")
          : path;
      });
    const before = contents();

    const failures = ["device:tasmota-ice-maker", "bridge:zigbee2mqtt"];
    if (IS_HUNT) failures.push("bus:127.0.0.1:5021", "broker");
    const words = failures.join(" ");
    const modelled = await whatIf(words);
    const played = await whatIf(`${words} --no-simulation`);
    const essenceOf = ({ rows }: Report) =>
      rows.map(({ told, outputs, ...row }) => ({
        ...row,
        outputs: outputs.map((text) => text.replace(/ within .*/, "")),
        told: told.map(({ code, severity }) => [code, severity]),
      }));
    expect(essenceOf(played)).toEqual(essenceOf(modelled));
    expect(played.rows.map(({ id, verdict }) => `${id} ${verdict}`)).toEqual(
      failures.map((id) => `${id} attended`),
    );
    expect(played.rows[1]?.outputs.join()).toContain("power of tasmota-ice-maker goes off");
    expect(played.limits[0]).toMatch(
      /zigbee2mqtt-floor cannot be asked .* set homeassistant.enabled to true/,
    );
    expect(played.limits[1]).toContain("Stand-ins");

    expect(contents()).toEqual(before);
  },
);

test.runIf(IS_HUNT).each(drawVariants(EXAMPLE_NAMES))("nothing is unattended in %s", LONG, async (name) => {
  const folder = join(ROOT, "docs/examples", name);
  const data = join(root, name);
  await live(join(folder, "simulation.mts"), data, "2h");
  // A stand-in cannot know that some metrics come from no sensor, and never stop.
  for (const flags of ["", `--no-simulation --except sensor --data ${data}`]) {
    const text = await tardi(`what-if --config ${join(folder, "tardigrade.yaml")} ${flags}`);
    expect(text).toMatch(/\n(\d+) failures: \1 attended\.\n$/);
    expect(text).not.toContain("were open before");
  }
});
