// @module-tag slow
/** Messages that hold only readings wait for the next shared sync. Nobody may notice, except in the CPU time. */
import { expect, test } from "vitest";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import type { OpenFeature } from "../../../../host/gateway/feature-api/feature.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { seedsByTier } from "../../../support/tier.ts";

const ALL = { fromMs: 0, toMs: 2 ** 41, resolution: "raw", limit: 10_000 } as const;

/** A gateway whose senders are patient, and that has used up the syncs which it had saved. */
async function busyGateway(syncDelayMs = 1000) {
  const world = new GatewayWorld();
  const seen = {
    decoded: 0,
    acknowledged: [] as string[],
    measured: [] as number[],
    read: new Set<string>(),
  };
  const decoders = decodersOf(["zigbee2mqtt", "esphome"]);
  for (const decoder of decoders) {
    const { decode } = decoder;
    Object.assign(decoder, {
      decode: (...args: Parameters<typeof decode>) => ++seen.decoded && decode(...args),
    });
  }
  let more: object = {};
  const subscribe = world.broker.subscribe.bind(world.broker);
  world.broker.subscribe = (filter, handler) => subscribe(filter, (one) => handler({ ...one, ...more }));
  const control = (): OpenFeature => ({
    name: "control",
    readsAtOnce: (device) => seen.read.has(device),
    measured: (device, _metric, value) => void (seen.read.has(device) && seen.measured.push(value)),
  });
  await world.open({ sources: [new PlainSource(decoders)], limits: { syncDelayMs }, features: [control] });
  const client = world.broker.connect({ clientId: "any" });
  const say = async (topic: string, payload: unknown, how: object = {}, ms = 1) => {
    const text = typeof payload === "string" ? payload : JSON.stringify(payload);
    const hold = (stored: Promise<void>) =>
      void stored.then(() => seen.acknowledged.push(text)).catch(() => undefined);
    more = { isPatient: true, clientId: "bridge", hold, ...how };
    await client.publish(topic, text, { qos: 1 });
    await world.clock.advance(ms);
  };
  for (let count = 0; count < 110; count += 1) await say("zigbee2mqtt/warm", { power: count });
  await world.clock.advance(1000);
  const points = (device: string, metric: string) => world.gateway.history({ ...ALL, device, metric });
  const values = (device: string, metric: string) => points(device, metric).map(({ value }) => value);
  return { world, seen, say, points, values };
}

test("a reading waits undecoded, keeps its time of arrival, and is acknowledged when it is stored", async () => {
  const { world, seen, say, points } = await busyGateway();
  const [decoded, arrivedMs] = [seen.decoded, world.clock.wallMs()];
  await say("zigbee2mqtt/warm", { power: 500 }, {}, 100);
  await say("zigbee2mqtt/warm", { power: -0.25 });
  expect(seen.acknowledged).not.toContain('{"power":500}');
  await world.clock.advance(1000);
  const last = points("zigbee2mqtt-warm", "power").slice(-2);
  expect(last.map(({ value, timeMs }) => [value, Math.round(timeMs - arrivedMs)])).toEqual([
    [500, 0],
    [-0.25, 100],
  ]);
  expect(seen.acknowledged.slice(-2)).toEqual(['{"power":500}', '{"power":-0.25}']);
  expect([seen.decoded, world.gateway.device("zigbee2mqtt-warm")?.lastSeenMs]).toEqual([
    decoded,
    arrivedMs + 100,
  ]);
});

test("a leak, a sender that waits and a device that control reads are not held up", async () => {
  const { world, seen, say, values } = await busyGateway();
  await say("zigbee2mqtt/warm", { power: 501 });
  await say("zigbee2mqtt/warm", { power: 502, water_leak: true }, {}, 50);
  expect(world.gateway.shadow("zigbee2mqtt-warm")?.reported).toEqual({ "water-leak": true });
  expect(values("zigbee2mqtt-warm", "power").slice(-2)).toEqual([501, 502]);
  await say("zigbee2mqtt/warm", { power: 503 });
  await say("zigbee2mqtt/warm", { power: 504 }, { isPatient: false }, 50);
  expect(seen.acknowledged.at(-1)).toBe('{"power":504}');
  seen.read.add("zigbee2mqtt-warm");
  await say("zigbee2mqtt/warm", { power: 505 });
  expect(seen.measured).toEqual([505]);
});

test("a leak does not wait for the readings of other senders, and a shutdown stores them", async () => {
  const { world, seen, say } = await busyGateway();
  await say("zigbee2mqtt/warm", { power: 600 });
  await say("zigbee2mqtt/floor", { battery: 9, water_leak: true }, { clientId: "other" }, 50);
  expect(seen.acknowledged.slice(-1)).toEqual(['{"battery":9,"water_leak":true}']);
  expect(seen.acknowledged).not.toContain('{"power":600}');
  await world.settle(world.gateway.close());
  expect(seen.acknowledged.at(-1)).toBe('{"power":600}');
});

/** Numbers as devices send them, what only looks like one, and the news that change what a payload means. */
function storyOf(seed: number): readonly (readonly [topic: string, payload: unknown, how?: object])[] {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)] as Item;
  const number = () =>
    random.chance(0.9)
      ? String(random.below(4) / 2 - 1)
      : pick(["01", "1.", "1e3", "null", "12345678901234567"]);
  const list = () =>
    ["a", "b"].map((name, at) => ({
      friendly_name: name,
      ieee_address: `0x${at}`,
      definition: {
        exposes: [
          { type: "numeric", property: "temperature", unit: pick(["°C", "°F"]), access: pick([1, 1, 7]) },
        ],
      },
    }));
  return Array.from({ length: 400 }, () => {
    if (random.chance(0.01)) return ["zigbee2mqtt/bridge/devices", list()];
    if (random.chance(0.003)) return ["zigbee2mqtt/bridge/state", "online"];
    if (random.chance(0.25))
      return ["node/sensor/level/state", number(), { hold: undefined, clientId: "node" }];
    const extra = random.chance(0.05) ? pick([',"action":"single"', ',"update":{"state":1}']) : "";
    return [`zigbee2mqtt/${pick(["a", "b"])}`, `{"temperature":${number()},"co2":${number()}${extra}}`];
  });
}

test.each(seedsByTier({ short: 2, hunt: 40 }))(
  "seed %i: waiting changes nothing that is stored",
  async (seed) => {
    const sides = [];
    for (const syncDelayMs of [1000, 0]) {
      const { world, seen, say, points } = await busyGateway(syncDelayMs);
      for (const [topic, payload, how] of storyOf(seed)) await say(topic, payload, how, 60);
      await world.clock.advance(2000);
      const stored = world.gateway.devices().map(({ id, metrics }) => ({
        id,
        states: world.gateway.shadow(id)?.reported,
        series: metrics.map(({ name, unit }) => [
          name,
          unit,
          points(id, name).map((one) => [Math.round(one.timeMs), one.value]),
        ]),
      }));
      sides.push({ stored, acknowledged: seen.acknowledged.toSorted(), decoded: seen.decoded });
    }
    const [waited, direct] = sides;
    expect(waited?.stored).toEqual(direct?.stored);
    expect(waited?.acknowledged).toEqual(direct?.acknowledged);
    expect(waited?.decoded).toBeLessThan(Number(direct?.decoded) - 30);
  },
);
