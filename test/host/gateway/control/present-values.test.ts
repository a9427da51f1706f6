/** The table of present values must not keep a value that something later has replaced. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { PLUG, rig } from "../../../support/outputs/plug-rig.ts";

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
