/** What the Modbus adapter writes for the reconciler, and which values it passes back. */
import { expect, onTestFinished, test } from "vitest";
import { AdapterTap } from "../../../../support/gateway/adapter-tap.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { SimulatedBus } from "../../../../support/modbus/simulated-bus.ts";

/** The register holds 20, and the second poll has just begun. */
async function polling() {
  const world = new GatewayWorld(1, { isPure: true });
  const bus = new SimulatedBus(world.clock);
  const tap = new AdapterTap();
  const registers = [{ name: "limit", address: 20, type: "uint16", writable: true }];
  const source = bus.source({
    maps: [{ name: "plc", numbering: "from-0", table: "holding", registers }],
    tcp: [{ host: "plc", devices: [{ device: "plc", unitId: 1, map: "plc", everyMs: 5000 }] }],
  });
  bus.delayMs = () => 200;
  const gateway = await world.open({ sources: [tap.around(source)] });
  onTestFinished(() => world.settle(gateway.close()));
  while (bus.requests.length < 2) await world.clock.advance(50);
  return { world, bus, tap };
}

test("a poll that began before a write does not answer it", async () => {
  const { world, tap } = await polling();
  await world.settle(tap.write("limit", 7));
  expect(tap.observations.map(({ states }) => states.limit)).toEqual([20, undefined, 7]);
});

test("a write that was replaced while it waited for the line is not sent", async () => {
  const { world, bus, tap } = await polling();
  let isWanted = true;
  const first = tap.write("limit", 7, { isWanted: () => isWanted });
  isWanted = false;
  await world.settle(Promise.all([first, tap.write("limit", 8)]));
  expect(bus.writes).toEqual([8]);
});

test("a desired value that the device has is confirmed without a write", async () => {
  const { world, bus, tap } = await polling();
  await world.settle(tap.write("limit", 20, { isDesired: true }));
  expect(bus.writes).toEqual([]);
  expect(tap.observations.at(-1)).toEqual({
    states: { limit: 20 },
    isWhole: false,
    followsGap: false,
    pollNow: expect.any(Function),
  });
});

test("a closed connection is a gap, unless the device closes it after each poll", async () => {
  const { world, bus, tap } = await polling();
  await world.clock.advance(1000);
  for (const isClosed of [true, true, true, false, false, true]) {
    if (isClosed) bus.hangUp();
    await world.clock.advance(5000);
  }
  const gaps = tap.observations.slice(2).map(({ followsGap }) => followsGap);
  expect(gaps).toEqual([true, false, false, false, false, true]);
});
