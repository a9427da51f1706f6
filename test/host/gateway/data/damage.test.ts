// @module-tag slow
/**
 * Part of a gateway's data is lost or damaged: what is left is kept, and what can be is built anew from it.
 */
import { describe, expect, test } from "vitest";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

const ALL = { fromMs: 0, toMs: Number.MAX_SAFE_INTEGER, limit: 10_000 } as const;

/** A gateway whose device has sent `count` readings, the newest of them `count - 1`. */
async function filled(count: number, options: Parameters<GatewayWorld["open"]>[0] = {}) {
  const world = new GatewayWorld();
  await world.open(options);
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(100);
  for (let value = 0; value < count; value += 1) {
    device.telemetry([value]);
    await world.clock.advance(1000);
  }
  await world.settle(world.gateway.settled());
  return { world, device };
}

const valuesOf = (world: GatewayWorld) =>
  world.gateway
    .history({ ...ALL, device: "pot", metric: "temperature", resolution: "raw" })
    .map(({ value }) => value);

const upTo = (count: number) => Array.from({ length: count }, (_, value) => value);

async function removeLog(world: GatewayWorld): Promise<void> {
  for (const name of await world.disk.list("log"))
    if (name.endsWith(".segment")) await world.disk.remove(`log/${name}`);
}

describe("a log that is lost", () => {
  test("leaves state and history as they were, and what comes is added", async () => {
    const { world, device } = await filled(20);
    await world.settle(world.gateway.close());
    await removeLog(world);
    await world.open();
    expect(valuesOf(world)).toEqual(upTo(20));
    await world.clock.advance(1000);
    device.telemetry([20]);
    await world.clock.advance(1000);
    expect([device.held, valuesOf(world)]).toEqual([0, upTo(21)]);
    await world.settle(world.gateway.close());
    await world.open();
    expect(valuesOf(world)).toEqual(upTo(21));
  });

  test("at its end, by any number of bytes, costs no reading that the state has", async () => {
    for (const bytes of [64, 500]) {
      const { world, device } = await filled(20);
      await world.settle(world.gateway.close());
      const name = `log/${(await world.disk.list("log")).filter((one) => one.endsWith(".segment")).at(-1)}`;
      const end = world.disk.peek(name).findLastIndex((byte) => byte !== 0);
      for (let at = 0; at < bytes; at += 1) world.disk.corrupt(name, end - at, 0x5a);
      await world.open();
      expect(valuesOf(world)).toEqual(upTo(20));
      expect(world.gateway.alerts().find(({ id }) => id === "log-damaged")).toMatchObject({
        code: "LOG_DAMAGED",
        message: expect.stringContaining(name.slice(4)),
      });
      device.telemetry([20]);
      await world.clock.advance(2000);
      expect([device.held, valuesOf(world)]).toEqual([0, upTo(21)]);
    }
  });
});

test("damage in the old part of the log does not hold up the start, and is reported after it", async () => {
  const options = { log: { segmentBytes: 4096 } };
  const { world } = await filled(200, options);
  await world.settle(world.gateway.close());
  world.disk.corrupt("log/0000000000000000.segment", 2000);
  await world.open(options);
  const alert = () => world.gateway.alerts().find(({ id }) => id === "log-damaged")?.message;
  expect([alert(), valuesOf(world)]).toEqual([undefined, upTo(200)]);
  await world.clock.advance(31_000);
  expect(alert()).toMatch(/0000000000000000.segment .* has lost nothing/);
});

test("a state that is lost is built anew with names, times and shadows from what retention left of the log", async () => {
  const { world, device } = await filled(400, {
    log: { segmentBytes: 4096 },
    limits: { logBytesMax: 16_384 },
  });
  world.gateway.setDesired("pot", { target: 21 }).catch(() => undefined);
  await world.clock.advance(1000);
  for (let value = 400; value < 800; value += 1) {
    device.telemetry([value]);
    await world.clock.advance(1000);
  }
  const before = world.gateway.history({ ...ALL, device: "pot", metric: "temperature", resolution: "raw" });
  const first = (await world.disk.list("log")).find((name) => name.endsWith(".segment"));
  expect(Number(first?.slice(0, 16))).toBeGreaterThan(0);
  await world.settle(world.gateway.close());
  world.state = memoryState();
  await world.open({ log: { segmentBytes: 4096 } });
  const after = world.gateway.history({ ...ALL, device: "pot", metric: "temperature", resolution: "raw" });
  expect(after.length).toBeGreaterThan(50);
  expect(after).toEqual(before.slice(-after.length));
  expect(world.gateway.device("pot")).toMatchObject({
    board: "model",
    app: "test",
    metrics: [{ name: "temperature", unit: "Cel", value: 799 }],
  });
  expect(world.gateway.shadow("pot").desired).toEqual({ target: 21 });
});
