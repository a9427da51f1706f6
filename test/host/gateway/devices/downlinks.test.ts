// @module-tag slow
import { expect, test } from "vitest";
import type { Decoder } from "../../../../host/gateway/devices/plain/decoder.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { SparseRoutine } from "../../../support/gateway/sparse-routine.ts";

const HOUR_MS = 3_600_000;

test("what a device does not take is told ever more rarely, and never more often than its network carries", async () => {
  const valve: Decoder = {
    publishPerDay: 10,
    filters: ["up"],
    decode: () => ({
      device: "lora-v",
      name: "v",
      board: "lora",
      app: "lora",
      readings: [],
      states: [{ name: "open", value: false }],
    }),
    encode: ({ state }, value) => ({ topic: "down", payload: `${state}=${value}` }),
  };
  const world = new GatewayWorld(1, { isPure: true });
  const clock = new SparseRoutine(world.clock, 10_000);
  const gateway = await world.open({ sources: [new PlainSource([valve])], clock });
  const client = world.broker.connect({ clientId: "network" });
  const heard: number[] = [];
  await client.subscribe("down", () => heard.push(world.clock.monotonicMs()));
  await client.publish("up", "x", { qos: 1 });
  await world.clock.advance(100);
  await world.settle(gateway.setDesired("lora-v", { open: true }));
  await world.clock.advance(60_000);
  expect(heard.length).toBeGreaterThanOrEqual(3);
  expect(heard.length).toBeLessThanOrEqual(5);
  clock.tickMs = 120_000;
  await world.clock.advance(23 * HOUR_MS);
  expect(heard).toHaveLength(10);
  const set = gateway.command("lora-v", { name: "set", args: { open: true }, timeoutMs: 5000 });
  await expect(world.settle(set)).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
  await world.clock.advance(3 * HOUR_MS);
  expect(heard.length).toBeGreaterThan(10);
});
