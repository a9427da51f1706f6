/**
 * A gateway with its real broker never acknowledges a third-party device's message and then drops it
 * silently.
 */
import { afterEach, expect, test } from "vitest";
import type { EmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import type { BrokerStorage } from "../../../host/broker/restore.ts";
import type { GatewayOptions } from "../../../host/gateway/assembly/options.ts";
import { isAdapterBoot, nextAdapterBoot, SLOTS } from "../../../host/gateway/data/ingest/adapter-boots.ts";
import { DISCARD_ALERT_MS } from "../../../host/gateway/data/storing/discards.ts";
import { QUEUE_MAX } from "../../../host/gateway/devices/links/proxy-device.ts";
import { PlainSource } from "../../../host/gateway/devices/plain/plain-source.ts";
import { ruleDecoder } from "../../../host/gateway/devices/plain/rule.ts";
import { MODEL_VALUES_MAX } from "../../../host/model/device-model.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { GatewayWorld } from "../../support/gateway/gateway-world.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";

const RULE = { family: "meter", topic: "meter/{device}", fields: [{ path: "*", metric: "{1}" }] };
const sources = () => [new PlainSource([ruleDecoder({ rules: [RULE], controls: [] })])];
let world: GatewayWorld;
let broker: EmbeddedBroker<string>;
let storage: BrokerStorage;
afterEach(() => broker?.close());

async function open(more: Partial<GatewayOptions> = {}): Promise<void> {
  world = new GatewayWorld();
  storage = { disk: new SimulatedDisk({ random: world.random }), folder: "broker", onFatal: () => undefined };
  broker = await openTestBroker({ clock: world.clock, storage });
  await world.open({ broker, sources: sources(), ...more });
}
async function join(options: Partial<Parameters<typeof RawClient.join>[1]> = {}): Promise<RawClient> {
  const client = await RawClient.join(broker.port, { clientId: "meter", ...options });
  await client.next("connack");
  return client;
}
/** Lets virtual time and the sockets go on until the condition holds. */
async function passUntil(condition: () => boolean): Promise<void> {
  for (let step = 0; step < 20_000 && !condition(); step += 1) await world.clock.advance(20);
  expect(condition()).toBe(true);
}
const answers = (client: RawClient, cmd = "puback") => client.packets.filter((packet) => packet.cmd === cmd);
const stored = (device: string): number[] =>
  world.gateway
    .history({ device, metric: "n", fromMs: 0, toMs: 8e15, limit: 10_000, resolution: "raw" })
    .map(({ value }) => value);
const discardAlerts = () =>
  world.gateway.errorMonitor.raised().filter(({ code }) => code === "READINGS_DISCARDED");

test("a burst far beyond the queue's limit is slowed down, and each acknowledged message is stored", async () => {
  await open();
  const client = await join();
  const count = 10 * QUEUE_MAX;
  for (let n = 0; n < count; n += 1) client.publish("meter/a", `{"n":${n}}`, { qos: 1 });
  await passUntil(() => answers(client).length === count);
  await world.clock.advance(2_000);
  expect(new Set(stored("meter-a")).size).toBe(count);
  expect(discardAlerts()).toEqual([]);
});

test("a burst at QoS 0 that outruns the disk is cut, and an alert names the device and the count", async () => {
  await open();
  const client = await join();
  const wide = (n: number) =>
    JSON.stringify({ n, ...Object.fromEntries(Array.from({ length: 31 }, (_, at) => [`k${at}`, 0])) });
  world.disk.syncMs = 100;
  for (let n = 0; n < QUEUE_MAX + 10; n += 1) client.publish("meter/a", wide(n));
  await client.settled();
  await world.clock.advance(5_000);
  expect(stored("meter-a")).toHaveLength(QUEUE_MAX);
  expect(discardAlerts()).toMatchObject([
    {
      devices: ["meter-a"],
      message: expect.stringMatching(/discarded 320 readings from meter-a\. Readings arrived faster/),
    },
  ]);
});

test("metrics beyond the limit are counted in an alert, which ends when its cause has ended", {
  tags: "slow",
}, async () => {
  await open();
  const client = await join();
  const values = Array.from({ length: MODEL_VALUES_MAX + 8 }, (_, at) => [`k${at}`, at]);
  client.publish("meter/wide", JSON.stringify(Object.fromEntries(values)), { qos: 1 });
  await passUntil(() => discardAlerts().length > 0);
  const kept = world.gateway.device("meter-wide")?.metrics.length ?? 0;
  expect(discardAlerts()[0]?.message).toContain(`discarded ${values.length - kept} readings from meter-wide`);
  await world.clock.advance(DISCARD_ALERT_MS + 2_000);
  expect(discardAlerts()).toEqual([]);
});

test("an MQTT 5 sender is told what can never be stored; for MQTT 3.1.1 the alert counts it", async () => {
  await open({ limits: { devicesMax: 1 } });
  const [modern, old] = [await join({ protocolVersion: 5 }), await join({ clientId: "old" })];
  modern.publish("meter/a", '{"n":1}', { qos: 1 });
  modern.publish("meter/b", '{"n":1}', { qos: 1 });
  modern.publish("meter/a", Buffer.from([0xff, 0xfe, 0xfd]), { qos: 1 });
  await passUntil(() => answers(modern).length === 3);
  expect(answers(modern).map(({ reasonCode = 0 }) => reasonCode)).toEqual([0, 0x97, 0x99]);
  old.publish("meter/b", '{"n":2}', { qos: 1 });
  await passUntil(() => answers(old).length === 1);
  await world.clock.advance(2_000);
  expect(discardAlerts().map(({ message }) => message)).toEqual([
    expect.stringMatching(/2 messages from meter-b\. .*limits\.devices/),
    expect.stringMatching(/1 message from the topic "meter\/a"/),
  ]);
});

test.each([1, 2] as const)(
  "a message at QoS %i that comes while the gateway is down is not acknowledged, and its repetition is stored",
  async (qos) => {
    await open();
    const cmd = qos === 1 ? "puback" : "pubrec";
    const before = await join({ clean: false });
    await world.settle(world.gateway.close());
    before.publish("meter/a", '{"n":5}', { qos, messageId: 9 });
    await before.closed();
    expect(answers(before, cmd)).toEqual([]);
    await broker.close();
    broker = await openTestBroker({ clock: world.clock, storage });
    await world.open({ broker, sources: sources() });
    const after = await join({ clean: false });
    after.publish("meter/a", '{"n":5}', { qos, messageId: 9, dup: true });
    await passUntil(() => answers(after, cmd).length === 1);
    await world.clock.advance(2_000);
    expect(stored("meter-a")).toEqual([5]);
  },
);

test("two nodes never choose the same boot, and a restored node does not repeat one", () => {
  const random = seededRandom(1);
  const wallMs = Date.UTC(2027, 0, 1);
  const boots = Array.from({ length: SLOTS }, (_, slot) => nextAdapterBoot(3, { slot, wallMs, random }));
  expect(new Set(boots).size).toBe(SLOTS);
  expect(boots.every(isAdapterBoot)).toBe(true);
  const highest = Math.max(...boots);
  expect(nextAdapterBoot(3, { slot: 1, wallMs: wallMs + 20_000, random })).toBeGreaterThan(highest);
  for (const wrongMs of [0, Date.UTC(2200, 0, 1)]) {
    const boot = nextAdapterBoot(highest, { slot: 1, wallMs: wrongMs, random });
    expect([boot > highest, boot < 2 ** 32, boot % SLOTS]).toEqual([true, true, 1]);
  }
});
