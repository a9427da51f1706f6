import { expect, test } from "vitest";
import { BirthMessage } from "../../../../host/gateway/devices/plain/birth-message.ts";
import { plainSource } from "../../../../host/gateway/devices/plain/start.ts";
import type { Broker } from "../../../../host/io/seams.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { standIn } from "../../../support/stand-in.ts";

const STATUS = "homeassistant/status";

function open(always: readonly string[], isUp = true) {
  const { clock } = new GatewayWorld();
  const link = { sent: 0, setUp: (_isUp: boolean): void => undefined };
  const broker = standIn<Broker>({
    publish: () => {
      link.sent += 1;
    },
    onState: (listener: (isUp: boolean) => void) => {
      link.setUp = listener;
      listener(isUp);
      return () => undefined;
    },
  });
  const birth = new BirthMessage({ broker, clock }, always);
  birth.open();
  const sentAfter = async (seconds: number): Promise<number> => {
    await clock.advance(seconds * 1000);
    return link.sent;
  };
  return { birth, link, sentAfter };
}

test.each([
  ["discovery", [STATUS]],
  ["a bridge", []],
])("a request of %s waits for the connection, and goes out once", async (_who, always) => {
  const { birth, link, sentAfter } = open(always, false);
  if (always.length === 0) birth.request(STATUS);
  expect(await sentAfter(60)).toBe(0);
  link.setUp(true);
  expect(await sentAfter(6)).toBe(1);
  birth.request(STATUS);
  expect(await sentAfter(600)).toBe(1);
  link.setUp(false);
  link.setUp(true);
  birth.request(STATUS);
  expect(await sentAfter(600)).toBe(2);
});

test.each([
  [10, 2],
  [30, 1],
  [100, 2],
])("a bridge that says online after %i s has got %i requests in the end", async (seconds, count) => {
  const { birth, sentAfter } = open([]);
  birth.request(STATUS);
  await sentAfter(seconds);
  birth.bridgeIsOnline();
  birth.request(STATUS);
  birth.request(STATUS);
  expect(await sentAfter(60)).toBe(count);
});

test.each([
  [undefined, 1],
  [false, 0],
])("discovery and Zigbee2MQTT share one message: birthMessage is %s", async (birthMessage, count) => {
  const world = new GatewayWorld();
  const plain = { families: ["homeassistant", "zigbee2mqtt"], rules: [], plugins: [], birthMessage };
  const source = await plainSource(standIn(plain), standIn({}), () => ({}));
  await world.open({ sources: [source] });
  const client = world.broker.connect({ clientId: "bridge" });
  let heard = 0;
  await client.subscribe(STATUS, () => {
    heard += 1;
  });
  await client.publish("zigbee2mqtt/floor", '{"water_leak":false}');
  for (const seconds of [1, 50, 250]) {
    await world.clock.advance(seconds * 1000);
    source.ask("zigbee2mqtt-floor", ["water-leak"]);
  }
  await world.clock.advance(1000);
  expect(heard).toBe(count);
});
