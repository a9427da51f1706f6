// @module-tag slow
/** What real firmware tells of its board, and what a gateway makes of it. */
import { expect, test } from "vitest";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { resourcesOf } from "../../../host/gateway/data/state/device-resources.ts";
import { PICO, picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { type TargetBoard, word12 } from "../../support/boards/target.ts";
import { DEVICE, SerialWorld } from "../../support/gateway/serial-world.ts";

const APP = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";

async function firstReports(board: TargetBoard) {
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  await rig.until(66_000, () => false);
  await board.close();
  return rig.received.flatMap((message) => (message.kind === "resources" ? resourcesOf(message, 0) : []));
}

test("a Pico tells its stack, processor, flash, temperature and supply", async () => {
  // 4.8 V behind the divider, and the data sheet's sensor at 50 degrees.
  const series = [1.6, 1.6, 1.6, 4.8 / 3, 0.706 - 23 * 0.001721].map((volts) => [word12(volts / 3.3)]);
  const reports = await firstReports(await picoTarget({ app: APP, series }));
  const between = (low: number, high: number) =>
    expect.toSatisfy((value: number) => value > low && value < high);
  expect(reports).toMatchObject([
    {
      stackBytes: PICO.stackBytes,
      stackUsedBytes: between(200, PICO.stackBytes * 0.9),
      outboxShare: between(0, 0.2),
      processorShare: between(0, 0.05),
      flashWrites: between(1, 10),
      temperatureC: between(49.4, 50.6),
      supplyV: between(4.78, 4.82),
    },
  ]);
  expect(reports[0]).not.toHaveProperty("signalDbm");
});

test("an outbox that ran full degrades its device until a report says otherwise", async () => {
  const world = new SerialWorld();
  await world.open(world.serialOptions());
  await world.powerBoard(new DataFlash({ backlogBytes: 0 }));
  await world.clock.advance(70_000);
  const resources = () => world.gateway.device(DEVICE)?.resources;
  expect(Object.keys(resources() ?? {})).toEqual(["timeMs", "flashWrites", "outboxShare"]);
  world.line.unplug();
  while (world.board.figures().readingsDropped === 0) await world.clock.advance(60_000);
  world.line.plug();
  await world.clock.advance(15 * 60_000);
  expect(world.gateway.deviceHealth(DEVICE).history.slice(0, 2)).toMatchObject([
    { state: "ok" },
    { state: "degraded", reasons: [expect.stringMatching(/^outbox: (9\d|100) %/)] },
  ]);
  const before = resources();
  await world.crashGateway("kill");
  expect(resources()).toEqual(before);
});

test("a weak signal degrades its device, and explains why it fell silent", async () => {
  const world = new SerialWorld();
  await world.open(world.serialOptions());
  await world.powerBoard();
  const check = () => world.gateway.deviceHealth(DEVICE).checks.find(({ name }) => name === "signal");
  expect(() => world.board.setSignal(67)).toThrow("-255 to -1 dBm, not 67");
  for (const [dbm, expected] of [
    [-84, { name: "signal", ok: true, detail: "-84 dBm" }],
    [undefined, undefined],
    [-85, { name: "signal", ok: false, detail: "-85 dBm" }],
  ] as const) {
    world.board.setSignal(dbm);
    await world.clock.advance(300_000);
    expect([world.gateway.device(DEVICE)?.resources?.signalDbm, check()]).toEqual([dbm, expected]);
  }
  world.board.powerCut();
  await world.clock.advance(600_000);
  expect(check()).toBeUndefined();
  expect(JSON.stringify(world.gateway.alerts())).toContain("signal was weak: -85 dBm");
});
