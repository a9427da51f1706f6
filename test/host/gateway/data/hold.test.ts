/** A log without room asks devices to wait, instead of hearing each message again and again. */
import { expect, test } from "vitest";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

test("devices are asked to hold while the disk is full, once in a while, and older ones are not", async () => {
  const world = new GatewayWorld();
  const gateway = await world.open({ log: { segmentBytes: 2048 } });
  const device = await world.device("new");
  const older = await world.device("old", { minor: 7 });
  const held = () => device.received.filter(({ kind }) => kind === "hold").length;
  for (const one of [device, older]) {
    one.connect();
    one.telemetry([1]);
  }
  await world.clock.advance(1000);
  expect(held()).toBe(0);
  const capacity = world.disk.capacityBytes;
  world.disk.capacityBytes = 0;
  for (let second = 0; second < 12; second += 1) {
    for (const one of [device, older]) {
      one.telemetry([second]);
      one.resend();
    }
    await world.clock.advance(1000);
  }
  expect(held()).toBeGreaterThan(1);
  expect(held()).toBeLessThan(4);
  expect(older.received.filter(({ kind }) => kind === "hold")).toEqual([]);
  world.disk.capacityBytes = capacity;
  await world.clock.advance(20_000);
  for (const one of [device, older]) one.resend();
  await world.clock.advance(2000);
  expect(gateway.devices().map(({ counts }) => counts.readings)).toEqual([13, 13]);
});
