/** Only an answer that judges a request is final. The tests watch the registers of a PLC. */
import { expect, test } from "vitest";
import { SimulatedSite } from "../../../../../host/simulation/tools/site/site.ts";
import { worldOfTest } from "../../../../support/automations/site.ts";
import { SimulatedBus } from "../../../../support/modbus/simulated-bus.ts";

const [SPEED, WET, TARGET] = [10, 20, 30];
const WRITE = 6;
const registers = [
  { name: "speed", address: SPEED, type: "uint16", writable: true },
  { name: "wet", address: WET, type: "bit", bit: 0 },
  { name: "target", address: TARGET, type: "uint16", writable: true },
];
const MODBUS = {
  maps: [{ name: "plc", numbering: "from-0", table: "holding", registers }],
  tcp: [{ host: "plc", devices: [{ device: "plc", unitId: 1, map: "plc", everyMs: 4000 }] }],
};

async function rig() {
  const world = worldOfTest();
  const bus = new SimulatedBus(world.clock);
  const site = new SimulatedSite(world, {
    set: {
      "alerts.ignore": [{ code: "HAZARD_UNWATCHED" }],
      interlocks: [{ name: "leak", device: "plc", state: "speed", value: 0, while: "wet" }],
    },
    adjust: (options) => ({ ...options, sources: [bus.source(MODBUS)] }),
  });
  await site.open();
  await world.pass(25_000);
  return { site, bus, pass: (seconds: number) => world.pass(seconds * 1000) };
}

test.each([
  ["busy", 6],
  ["failed", 4],
  ["not yet", 5],
  ["no answer from the unit", 11],
  ["illegal value", 3],
])('after the answer "%s", an interlock is repeated within 30 s', async (_, exception) => {
  const { bus, pass } = await rig();
  bus.exception = ({ code }) => (code === WRITE ? exception : undefined);
  bus.written.set(WET, 1);
  await pass(170);
  bus.exception = () => undefined;
  await pass(32);
  expect(bus.written.get(SPEED)).toBe(0);
});

test.each([
  [6, 45],
  [3, undefined],
])("after exception %i, a set point is %s half a minute later", async (exception, expected) => {
  const { site, bus, pass } = await rig();
  bus.exception = ({ code }) => (code === WRITE ? exception : undefined);
  await Promise.all([site.request("shadow/set", { device: "plc", desired: { target: 45 } }), pass(170)]);
  expect(site.gateway.alerts()).toMatchObject([{ code: "OUTPUT_DIFFERS" }]);
  bus.exception = () => undefined;
  await pass(32);
  expect(bus.written.get(TARGET)).toBe(expected);
});

test("busy reads raise no alert and move no load, until a register stays unreadable", async () => {
  const { site, bus, pass } = await rig();
  bus.exception = () => (bus.requests.length % 3 === 0 ? 6 : undefined);
  await pass(60);
  bus.exception = ({ timeMs }) => (timeMs % 20_000 < 8000 ? 6 : undefined);
  await pass(60);
  expect([site.gateway.alerts(), bus.writes]).toEqual([[], []]);
  bus.exception = ({ start }) => (start === TARGET ? 4 : undefined);
  await pass(60);
  expect([site.gateway.alerts(), bus.writes]).toMatchObject([[{ code: "MODBUS_REFUSED" }], []]);
});
