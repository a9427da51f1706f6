/** What the first messages of known third-party devices cost after a restart, and what may overtake them. */
import { expect, test } from "vitest";
import { SLICE } from "../../../../host/gateway/devices/plain/first-readings.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";
import { range } from "../../../support/small-fakes.ts";

const ALL = { fromMs: 0, toMs: Number.MAX_SAFE_INTEGER, limit: 100, resolution: "raw" } as const;
const SENSORS = range(3 * SLICE).map((at) => `s${at}`);
const LAST = SENSORS.at(-1);
const LOG = { segmentBytes: 2 ** 20 };

/** Returns a gateway that has restarted after each sensor has sent the temperature 1. */
async function restarted(sensors: readonly string[]) {
  const plain = await openedPlain();
  const { world, client, say } = plain;
  const restart = async (): Promise<void> => {
    await world.settle(world.gateway.close());
    await world.open({ sources: plainSources(), log: LOG });
  };
  const send = (name: unknown, payload: object): void =>
    void client.publish(`zigbee2mqtt/${name}`, JSON.stringify(payload), { qos: 1 });
  const valuesOf = (name: unknown) =>
    world.gateway
      .history({ ...ALL, device: `zigbee2mqtt-${name}`, metric: "temperature" })
      .map(({ value }) => value);
  for (const name of sensors) send(name, { temperature: 1 });
  await say("zigbee2mqtt/floor", { water_leak: false });
  await restart();
  return { ...plain, restart, send, valuesOf };
}

test("the log gets a known device's row and model again only if the model has changed", async () => {
  const { world, say, restart, metrics } = await restarted(["bath"]);
  await say("zigbee2mqtt/bath", { temperature: 2 });
  await restart();
  await say("zigbee2mqtt/bath", { temperature: 3, humidity: 40 });
  await restart();
  await say("zigbee2mqtt/bath", { temperature: 4, humidity: 41 });
  const before = [metrics("zigbee2mqtt-bath"), world.gateway.device("zigbee2mqtt-bath")?.metrics];
  const types = (await world.records())
    .filter(({ device }) => device.endsWith("bath"))
    .map(({ body }) => body.type);
  expect(types.filter((type) => type !== "message").join(" ")).toBe("hello model hello hello model hello");
  // The log alone still says everything.
  world.state = memoryState();
  await world.open({ sources: plainSources(), log: LOG });
  expect([metrics("zigbee2mqtt-bath"), world.gateway.device("zigbee2mqtt-bath")?.metrics]).toEqual(before);
  expect(before[0]).toMatchObject({ temperature: [4, "Cel"], humidity: [41, "%"] });
});

test("a leak overtakes a burst of first readings, and each device's messages keep their order", async () => {
  const { world, send, valuesOf } = await restarted(SENSORS);
  for (const name of SENSORS) send(name, { temperature: 2 });
  send(LAST, { temperature: 3 });
  send("floor", { water_leak: true });
  await world.clock.advance(2000);
  expect(SENSORS.map(valuesOf)).toEqual(SENSORS.map((name) => (name === LAST ? [1, 2, 3] : [1, 2])));
  const greeted = (await world.records())
    .filter(({ body }) => body.type === "hello")
    .map(({ device }) => device);
  expect(greeted.slice(SENSORS.length + 1).indexOf("zigbee2mqtt-floor")).toBe(SLICE + 1);
});

test("a shutdown stores the first readings that wait", async () => {
  const { world, send, restart, valuesOf } = await restarted(SENSORS);
  for (const name of SENSORS) send(name, { temperature: 2 });
  await world.clock.advance(1);
  expect(valuesOf(LAST)).toEqual([1]);
  await restart();
  expect(SENSORS.map(valuesOf)).toEqual(SENSORS.map(() => [1, 2]));
});
