/** What a device's new owner must know, although only the former owner was told. */
import { expect, test } from "vitest";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { AutomatedSite, report } from "../../../support/automations/site.ts";

test("a command that is repeated with its key runs once, although its device has another owner", async () => {
  const site = new AutomatedSite({}, 3);
  let doses = 0;
  site.board("pump", { commands: { dose: () => ({ code: 0, result: ++doses }) } });
  await site.open();
  const owner = () => site.ownerOf("pump") as SimulatedNode;
  const dose = async (idempotencyKey: string) =>
    (await site.settle(owner().gateway.command("pump", { name: "dose", idempotencyKey }))).result;
  expect(await dose("first")).toBe(1);
  site.cutPower(600, owner());
  await site.pass(30);
  expect([await dose("first"), await dose("second"), doses]).toEqual([1, 2, 2]);
});

test("a node whose file lacks an interlock leaves it engaged, and the difference is an alert", async () => {
  const site = new AutomatedSite({}, 3);
  const pump = site.addTasmotaPlug("pump");
  site.addZigbeeBridge().addSensor("floor", () => ({ water_leak: true }));
  await site.open();
  await site.settle(site.request("shadow/set", { device: "tasmota-pump", desired: { power: true } }));
  const first = site.ownerOf("tasmota-pump") as SimulatedNode;
  const restart = async (interlocks: readonly object[]): Promise<void> => {
    site.file.interlocks = interlocks;
    site.cutPower(1, first);
    await site.pass(90);
  };
  const leak = { name: "leak", device: "tasmota-pump", state: "power" };
  await restart([{ ...leak, while: 'device("zigbee2mqtt-floor").water_leak' }]);
  await site.pass(270);
  expect([site.ownerOf("tasmota-pump"), pump.isOn]).toEqual([first, false]);
  expect(site.openAlerts().join()).toMatch(/CONFIG_CONFLICT .* in interlocks/);

  site.cutPower(45, first);
  await site.pass(40);
  expect([site.ownerOf("tasmota-pump") === first, pump.isOn]).toEqual([false, false]);

  await site.pass(30);
  await restart([]);
  expect(pump.isOn).toBe(true);
});

test("a node whose file lacks an interlock engages and ends it, although the node that has it is down", async () => {
  const site = new AutomatedSite({}, 3);
  const [pump, floor] = [site.addTasmotaPlug("pump"), site.board("floor")];
  await site.open();
  await site.settle(site.request("shadow/set", { device: "tasmota-pump", desired: { power: true } }));
  report(floor, { wet: false });
  const first = site.ownerOf("tasmota-pump") as SimulatedNode;
  site.file.interlocks = [
    { name: "leak", device: "tasmota-pump", state: "power", while: 'device("floor").wet' },
  ];
  site.cutPower(1, first);
  await site.pass(60);
  site.cutPower(600, first);
  await site.pass(60);
  const runsIf = async (wet: boolean): Promise<boolean> => {
    report(floor, { wet });
    await site.pass(2);
    return pump.isOn;
  };
  expect([await runsIf(false), await runsIf(true), await runsIf(false)]).toEqual([true, false, true]);
});
