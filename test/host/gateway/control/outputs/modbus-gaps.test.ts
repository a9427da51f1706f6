/** A Modbus device says nothing about a restart or a failed sensor, except by what its polls show. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../../support/automations/site.ts";
import { DEVICE_SETTINGS, POLL_MS } from "../../../../support/outputs/settings.ts";

test("a default that follows a missed poll does not replace an off", async () => {
  const site = await new AutomatedSite(DEVICE_SETTINGS).open();
  let [coil, polls] = [1, 0];
  const read = (): number[] => {
    polls += 1;
    return [coil];
  };
  const drive = site.addModbusDevice("drive", {
    read,
    write: ({ values }) => {
      coil = values[0] ?? 0;
    },
  });
  await site.pass(60);
  await site.settle(site.request("shadow/set", { device: "drive", desired: { run: false } }));
  await site.pass(10);
  const before = polls;
  await site.world.clock.runUntil(() => polls > before);
  await site.pass(0.2);
  site.inject("power cut", { at: drive, for: POLL_MS });
  coil = 1;
  await site.pass(20 + POLL_MS / 1000);
  expect([coil, site.gateway.device("drive")?.state]).toEqual([0, "online"]);
});

test("a default that follows no missed poll raises an alert, until somebody decides again", async () => {
  const site = await new AutomatedSite(DEVICE_SETTINGS).open();
  let coil = 0;
  site.addModbusDevice("drive", {
    read: () => [coil],
    write: ({ values }) => {
      coil = values[0] ?? 0;
    },
  });
  const decide = () => site.settle(site.request("shadow/set", { device: "drive", desired: { run: true } }));
  const alertsAfter = async (value: number): Promise<readonly string[]> => {
    coil = value;
    await site.pass(50);
    return site.openAlerts().filter((line) => line.startsWith("OUTPUT_"));
  };
  await site.pass(60);
  await decide();
  expect(await alertsAfter(0)).toEqual([
    expect.stringMatching(/^OUTPUT_UNCERTAIN .* against the last decision/),
  ]);
  await decide();
  expect([coil, await alertsAfter(1)]).toEqual([1, []]);
});

test("a number that means no value stops the load at once", async () => {
  const air = { name: "air", address: 0, type: "int16", unit: "Cel", noValue: [999] };
  const site = new AutomatedSite({
    "modbus.tcp": [{ host: "127.0.0.1", port: 5022, devices: [{ device: "shed", unitId: 1, map: "probe" }] }],
    "modbus.maps": [{ name: "probe", numbering: "from-0", table: "holding", registers: [air] }],
    outputs: [{ name: "heat", device: "tasmota-load", state: "power", while: 'device("shed").air < 19' }],
  });
  const [load, registers] = [site.addTasmotaPlug("load"), [15]];
  site.addModbusDevice("shed", { read: () => registers });
  await site.open();
  await site.pass(30);
  expect(load.isOn).toBe(true);
  registers[0] = 999;
  await site.pass(90);
  expect(load.isOn).toBe(false);
});
