// @module-tag slow
/** The simulator as users get it from tardigrade/testing. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createSimulation, type Relay, type SimulationOptions } from "../../../../host/exports/testing.ts";
import { scratchFolder } from "../../../support/command-line.ts";
import { byTier, IS_HUNT, seedOr } from "../../../support/tier.ts";

const VALVE = "docs/examples/irrigation/valve/app.ts";
const BASE =
  "plain: { families: [tasmota] }\nalerts: { receivers: [{ name: me, type: webhook, urlEnv: UNSET }] }";
const file = join(scratchFolder(), "tardigrade.yaml");

async function open(yaml = BASE, options: SimulationOptions = {}, nodes = 1) {
  writeFileSync(file, yaml);
  const simulation = createSimulation({ seed: 7, ...options });
  onTestFinished(() => simulation.close());
  return { simulation, site: await simulation.addSite(file, { nodes }) };
}

test("a check sees a short moment, and its failure has the timeline and the seed", async () => {
  const { simulation, site } = await open();
  const plug = site.addTasmotaPlug("fan");
  simulation.always("the fan is off", () => !plug.isOn);
  simulation.after(61_003, () => plug.switch(true));
  simulation.after(61_004, () => plug.switch(false));
  await expect(simulation.pass("1h")).rejects.toThrow(
    /^"the fan is off" does not hold.\n.*00:01:01 home\/tasmota-fan goes on.\n.*\nSeed 7 .*sparse/,
  );
  await expect(simulation.pass(1)).rejects.toMatchObject({ code: "SIMULATION_FAILED" });
});

test("a check gets its whole grace period each time that it becomes false", async () => {
  const { simulation } = await open();
  let isGood = true;
  simulation.always("all is well", () => isGood, { grace: "10m" });
  for (const value of [false, true, false]) {
    isGood = value;
    await simulation.pass("10m");
  }
  await expect(simulation.pass("1s")).rejects.toThrow("has not held for 10 min");
});

test("a check that breaks in the last event fails the run", async () => {
  const { simulation, site } = await open();
  const plug = site.addTasmotaPlug("fan");
  simulation.always("the fan is off", () => !plug.isOn);
  simulation.after("1m", () => plug.switch(true));
  await expect(simulation.until(() => plug.isOn)).rejects.toThrow("does not hold");
});

test("the process has its own file mode mask again afterwards", async () => {
  const before = process.umask(0o022);
  await (await open()).simulation.close();
  expect(process.umask(before)).toBe(0o022);
});

test("a forgotten await fails the test", async () => {
  const simulation = createSimulation();
  void simulation.pass("1d");
  await expect(simulation.close()).rejects.toThrow("Await that call");
});

test("an operation that fails says so, and leaves the node usable", async () => {
  const { simulation, site } = await open();
  const plug = site.addTasmotaPlug("fan");
  await expect(site.nodes[0]?.restore(file)).rejects.toMatchObject({ code: "BACKUP_INVALID" });
  const plugins = [{ family: "x", file: "none.wasm", filters: ["x/#"] }];
  await expect(site.configure({ "plain.plugins": plugins })).rejects.toThrow(/rolled back.*none.wasm/);
  await simulation.pass("1m");
  site.inject("network outage", { at: plug });
  simulation.after("1s", () => site.inject("crash", { for: "1s" }));
  const asking = site.request("command", { device: plug.id, name: "set", args: { power: true } });
  await expect(asking).rejects.toThrow("node-1 stopped before");
});

test("a plug that is added during a power cut counts energy only after it", async () => {
  const { simulation, site } = await open();
  site.inject("power cut", { for: "10s" });
  const plug = site.addTasmotaPlug("fan", { watts: 3600 });
  plug.switch(true);
  await simulation.pass("40s");
  expect(plug.totalKwh).toBeCloseTo(0.03, 6);
});

test("an error in an async model fails the run", async () => {
  const { simulation } = await open();
  simulation.every("1m", () => Promise.reject(new Error("The tank has burst.")));
  await expect(simulation.pass("1h")).rejects.toThrow("The tank has burst.");
});

test("mistakes are refused with their remedy", async () => {
  const { simulation, site } = await open();
  site.addTasmotaPlug("fan");
  expect(() => site.inject("powercut" as never)).toThrow("The faults are: power cut,");
  expect(() => site.inject("crash", { at: "tasmota-fan" })).toThrow("It can hit: the whole site, node-1.");
  expect(() => site.inject("crash", { at: site.nodes[1] })).toThrow('cannot hit "undefined"');
  expect(() => site.inject("partition")).toThrow("several nodes");
  expect(() => site.inject("wrong clock")).toThrow("needs the option by");
  expect(() => site.injectRandomly({ every: 6 })).toThrow("Give it a unit");
  expect(() => site.addTasmotaPlug("fan")).toThrow("already has");
  expect(() => site.addZigbeeSensor("door", () => ({}))).toThrow("Add zigbee2mqtt to plain.families");
  await expect(simulation.addSite(file)).rejects.toThrow("its own name");
  await expect(site.request("shadow/set", { desird: {} } as never)).rejects.toThrow("desir");
  await expect(simulation.until(() => false, "1s")).rejects.toThrow("did not happen within 1 s: () => false");
  await expect(simulation.until((async () => false) as never)).rejects.toThrow("must not be async");
  await expect(open("site: home\nalrets: {}")).rejects.toThrow(/tardigrade.yaml:2/);
});

test("a production file runs without its secrets and servers, and the summary names what is left out", async () => {
  const { simulation, site } = await open(`
plain: { families: [tasmota] }
mqtt: { host: 0.0.0.0, tls: { cert: none.pem, key: none.key } }
http: { host: 0.0.0.0, tls: false, tokenFile: none.txt }
forward: { url: "mqtt://127.0.0.1:1", username: site, passwordEnv: UNSET }
homeAssistant: {}
alerts:
  receivers:
    - { name: mail, type: email, url: "smtp://127.0.0.1:1", from: a@example.org, to: [b@example.org] }
    - { name: phone, type: discord, urlEnv: UNSET }
    - { name: chat, type: telegram, tokenEnv: UNSET, chat: 1 }`);
  const forwarded: string[] = [];
  site.onForwarded = (topic) => forwarded.push(topic);
  const plug = site.addTasmotaPlug("fan", { watts: 5 });
  await simulation.pass("30m");
  site.inject("power cut", { at: plug });
  await simulation.pass("5m");
  expect(site.notifications.map(({ receiver }) => receiver)).toEqual(["mail", "phone", "chat"]);
  expect(forwarded.join()).toContain("tasmota-fan");
  expect(simulation.summary()).toContain("not simulated: mqtt.tls, homeAssistant.");
});

test("a board at a serial port obeys when its cable is back, and takes an update", async () => {
  const { simulation, site } = await open("serial: [{ port: /dev/ttyACM0, device: valve }]");
  const valve = await site.addBoard<{ relay: Relay }>("valve", VALVE);
  await simulation.pass("1m");
  site.inject("network outage", { at: valve, for: "2m" });
  await site.request("shadow/set", { device: "valve", desired: { open: true } });
  await simulation.pass("1m");
  expect(valve.parts.relay.isOn).toBe(false);
  await simulation.until(() => valve.parts.relay.isOn, "3m");
  await valve.update("2.0.0");
  await simulation.pass("10m");
  expect(site.gateway.device("valve")?.version).toBe("2.0.0");
});

test("a part is unplugged by its name, as in the test of an app", async () => {
  const { simulation, site } = await open();
  const valve = await site.addBoard<{ relay: Relay }>("valve", VALVE);
  await simulation.pass("1m");
  const plugIn = valve.unplug("relay");
  await site.request("shadow/set", { device: "valve", desired: { open: true } });
  await simulation.pass("10s");
  expect(valve.parts.relay.isOn).toBe(false);
  plugIn();
  expect(valve.parts.relay.isOn).toBe(true);
  expect(() => valve.unplug("pump")).toThrow('There is no part "pump"; valve has relay');
});

test("two boards with the same app both take an update", async () => {
  const { simulation, site } = await open("site: garden");
  const boards = [await site.addBoard("valve-1", VALVE), await site.addBoard("valve-2", VALVE)];
  await simulation.pass("1m");
  for (const board of boards) await board.update("2.0.0");
  await simulation.pass("30m");
  expect(boards.map(({ id }) => site.gateway.device(id)?.version)).toEqual(["2.0.0", "2.0.0"]);
});

test("a model of a Modbus device is read and written", async () => {
  writeFileSync(
    join(file, "../drive.yaml"),
    `
numbering: from-0
wordOrder: high-first
registers:
  - { name: speed, table: holding, address: 1, type: uint32, writable: true }
  - { name: run, table: coil, address: 2, writable: true }`,
  );
  const { simulation, site } = await open(
    "modbus: { tcp: [{ host: 127.0.0.1, port: 1, devices: [{ device: drive, unitId: 1, map: drive.yaml }] }] }",
  );
  const tables: Record<string, number[]> = { holding: [0, 1, 2], coil: [0, 0, 1] };
  site.addModbusDevice("drive", {
    read: ({ table, start }) => tables[table]?.slice(start) ?? [],
    write: ({ table, start, values }) => tables[table]?.splice(start, values.length, ...values),
  });
  await simulation.pass("1m");
  expect(site.gateway.shadow("drive").reported).toEqual({ speed: 0x10002, run: true });
  await site.request("shadow/set", { device: "drive", desired: { speed: 0x30004, run: false } });
  await simulation.pass("1m");
  expect(tables).toEqual({ holding: [0, 3, 4], coil: [0, 0, 0] });
});

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "a seed repeats its faults on %i nodes, and the site recovers",
  { timeout: 600_000 },
  async (nodes) => {
    const play = async (seed: number) => {
      const { simulation, site } = await open(BASE, { seed }, nodes);
      const valve = await site.addBoard<{ relay: Relay }>("valve", VALVE);
      const stop = site.injectRandomly({ every: "3m", upTo: "10m" });
      await simulation.pass(byTier({ short: "30m", hunt: "90m" }));
      stop();
      await simulation.pass("3m");
      await site.request("shadow/set", { device: "valve", desired: { open: true } });
      await simulation.until(() => valve.parts.relay.isOn, "1m");
      return simulation.timeline;
    };
    const seed = seedOr(1);
    const first = await play(seed);
    expect(await play(seed), `seed ${seed}`).toEqual(first);
    expect(await play(seed + 1)).not.toEqual(first);
  },
);

test.runIf(IS_HUNT).each(["partition", "power cut", "freeze", "shutdown"])(
  "people hear the same of a %s with sparse heartbeats as with all",
  async (fault) => {
    const play = async (heartbeats: "sparse" | "all") => {
      const { simulation, site } = await open(BASE, { heartbeats }, 3);
      await simulation.pass("40s");
      site.inject(fault as never, { at: "node-1", for: byTier({ short: "100s", hunt: "3m" }) });
      await simulation.pass(byTier({ short: "130s", hunt: "4m" }));
      return site.notifications.map(({ status, alert }) => `${status} ${alert.code}`).sort();
    };
    const sparse = await play("sparse");
    expect(sparse).toContain("resolved BOX_GONE");
    expect(sparse).toEqual(await play("all"));
  },
);
