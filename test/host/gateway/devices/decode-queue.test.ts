// @module-tag slow
import { expect, test } from "vitest";
import { DecodeQueue, WAITING_BYTES_MAX } from "../../../../host/gateway/devices/plain/decode-queue.ts";
import type { Decoder } from "../../../../host/gateway/devices/plain/decoder.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

test("a burst for a slow decoder is stored whole, and what waits at the gateway's end too", async () => {
  const world = new GatewayWorld();
  const slow: Decoder = {
    isSlow: true,
    filters: ["burst"],
    decode: async (_, payload) => {
      await new Promise<void>((resolve) => world.clock.alarm(1, resolve));
      const readings = [{ metric: "n", unit: "1", value: Number(new TextDecoder().decode(payload)) }];
      return { device: "slow-a", name: "a", board: "slow", app: "slow", readings, states: [] };
    },
  };
  const gateway = await world.open({ sources: [new PlainSource([slow])] });
  const client = world.broker.connect({ clientId: "bridge" });
  for (let n = 0; n < 3000; n += 1) await client.publish("burst", `${n}`, { qos: 1 });
  await world.clock.advance(20);
  await world.settle(gateway.close());
  const again = await world.open();
  const query = { device: "slow-a", metric: "n", fromMs: 0, toMs: Number.MAX_SAFE_INTEGER } as const;
  const stored = again.history({ ...query, resolution: "raw", limit: 10_000 }).map(({ value }) => value);
  expect(stored).toEqual(Array.from({ length: 3000 }, (_, n) => n));
});

test("beyond its bytes it refuses", () => {
  const queue = new DecodeQueue();
  const never = () => new Promise<void>(() => {});
  queue.push(WAITING_BYTES_MAX, never);
  expect(() => queue.push(1, never)).toThrow(expect.objectContaining({ code: "QUEUE_FULL" }));
});
