// @module-tag slow
/** The table of present values must not keep a value that something later has replaced. */
import { expect, test } from "vitest";
import { PresentValues } from "../../../../host/gateway/control/expressions/present-values.ts";
import type { Applied } from "../../../../host/gateway/data/state/apply-message.ts";
import type { DeviceRow } from "../../../../host/gateway/data/state/device-row.ts";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { AutomatedSite, worldOfTest } from "../../../support/automations/site.ts";
import { LEAK, PLUG, rig } from "../../../support/outputs/plug-rig.ts";
import { addBridge } from "../../../support/outputs/zigbee-bridge.ts";

const PUMP = { device: PLUG, state: "power" };
const COLD = {
  computed: [{ name: "cold", state: "cold", formula: 'device("room").heat < 19', maxAgeSeconds: 60 }],
  outputs: [{ ...PUMP, name: "heating", while: 'device("computed").cold' }],
};

test("a computed state that has lost its result is unknown", async () => {
  const { site, plug, heat } = await rig(COLD);
  expect(await heat(10, 15)).toBe(true);
  await site.pass(120);
  expect(plug.isOn).toBe(false);
});

test("a Modbus state that can no longer be read is unknown", async () => {
  const registers = [
    { name: "dry", table: "discrete", address: 0 },
    { name: "heat", table: "input", address: 0, type: "uint16" },
  ];
  const site = new AutomatedSite({
    modbus: {
      tcp: [
        { host: "127.0.0.1", port: 1, devices: [{ device: "well", unitId: 1, map: "well", everyMs: 5000 }] },
      ],
      maps: [{ name: "well", numbering: "from-0", registers }],
    },
    interlocks: [{ ...PUMP, name: "dry", while: 'device("well").dry' }],
  });
  const pump = site.addTasmotaPlug("plug", { startsOn: true });
  let bits = [0];
  site.addModbusDevice("well", { read: ({ table }) => (table === "discrete" ? bits : [20]) });
  await site.open();
  await site.pass(60);
  expect(pump.isOn).toBe(true);
  bits = [];
  await site.pass(90);
  expect(pump.isOn).toBe(false);
});

test.each([
  ["state", "water_leak", { water_leak: true }],
  ["reading", "temperature > 50", { temperature: 80 }],
])("a %s that another node has delayed engages an interlock", async (_, condition, values) => {
  const world = worldOfTest();
  let isLate = false;
  const site = new SimulatedSite(world, {
    set: {
      "plain.families": ["tasmota", "zigbee2mqtt"],
      interlocks: [{ ...PUMP, name: "stop", while: `device("zigbee2mqtt-floor").${condition}` }],
    },
    adjust: (options) => {
      const subscribe = options.broker.subscribe.bind(options.broker);
      options.broker.subscribe = (filter, handler, ...rest) =>
        subscribe(filter, (delivery) => handler({ ...delivery, isLate }), ...rest);
      return options;
    },
  });
  const pump = site.addTasmotaPlug("plug", { startsOn: true });
  const bridge = site.addMqttDevice("bridge", {});
  await site.open();
  const say = (more = {}) => {
    bridge.publish("zigbee2mqtt/floor", { water_leak: false, temperature: 20, ...more });
    return world.pass("5s");
  };
  for (let count = 0; count < 4; count += 1) await say();
  expect(pump.isOn).toBe(true);
  isLate = true;
  await say(values);
  expect(pump.isOn).toBe(false);
});

test("a contact that bounces behind a bridge with a slow clock keeps its interlock", async () => {
  const flood = { ...PUMP, name: "flood", while: 'device("zigbee2mqtt-floor").water_leak' };
  const site = new AutomatedSite({ interlocks: [{ ...flood, ifUnknown: "release" }] });
  const pump = site.addTasmotaPlug("plug", { startsOn: true });
  const bridge = addBridge(site, { clockOffMs: -90_000 });
  await site.open();
  for (const burst of [[false], [false], [true, false, true]]) {
    for (const water_leak of burst) bridge.report("floor", { water_leak });
    await site.pass(5);
  }
  expect(pump.isOn).toBe(false);
  await site.pass(60);
  expect(pump.isOn).toBe(false);
});

test("a state that was unstored at a handover ends with the new owner's report", () => {
  const row = { id: "floor", reported: { entries: { wet: true } } } as unknown as DeviceRow;
  const present = new PresentValues(
    { row: () => row, ownership: { serves: () => false }, clock: { wallMs: () => 0 } } as never,
    undefined as never,
  );
  present.heard("floor", { wet: false });
  present.lostSight("floor");
  const seen = [false, true].map((wet) => {
    row.reported = { version: 0, entries: { wet } };
    const readers = { devices: new Map(), watchers: { look: () => undefined }, arrived: () => undefined };
    present.stored(
      [{ type: "reported", row, entries: { wet }, reportedMs: 0 } as unknown as Applied],
      false,
      readers,
    );
    return present.read({ row, subject: "state", name: "wet" }, 0);
  });
  expect(seen).toEqual([false, true]);
});

test("a computed state needs no confirmation after a restart", async () => {
  const { site, heat } = await rig(COLD);
  await heat(10, 15);
  site.inject("crash", { at: site.node, for: "2s" });
  for (let step = 0; step < 9; step += 1) await heat(10, 15);
  expect(site.openAlerts()).toEqual([]);
});

test("the reserve exists before an interlock's first decision", async () => {
  const { site } = await rig({ interlocks: [LEAK] });
  expect(await site.settle(site.node.storage.disk.list("."))).toContain("control-reserve");
});

test("if while and until are both true, an interlock engages and a followed output goes off", async () => {
  const both = { ...PUMP, name: "both", while: 'device("room").wet', until: 'device("room").wet' };
  for (const settings of [{ interlocks: [both] }, { outputs: [both] }]) {
    const { plug, set, wet } = await rig(settings);
    await set(true);
    await wet(true);
    expect(plug.isOn).toBe(false);
  }
});
