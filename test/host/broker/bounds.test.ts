/** What the broker does at its limits, and whom it lets into a session. */
import { afterEach, expect, test } from "vitest";
import type { EmbeddedBroker, EmbeddedBrokerLimits } from "../../../host/broker/embedded-broker.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";
import { RecordingMeter } from "../../support/quiet.ts";

let broker: EmbeddedBroker<string>;
let clock: SimulatedClock;
let meter: RecordingMeter;
afterEach(() => broker.close());

async function first(limits: Partial<EmbeddedBrokerLimits> = {}): Promise<void> {
  clock = new SimulatedClock();
  meter = new RecordingMeter();
  broker = await openTestBroker({ clock, limits, meter });
}
const dropped = (): number => meter.counts.get("tardigrade_broker_dropped_total") ?? 0;
async function join(clientId: string, options: object = {}): Promise<RawClient> {
  const client = await RawClient.join(broker.port, { clientId, ...options });
  await client.next("connack");
  return client;
}

test("publishers wait for one who reads slowly, and not for ever", async () => {
  await first({ clientQueueBytesMax: 20_000 });
  const slow = await join("slow");
  await slow.subscribe("x", { qos: 1 });
  const speaker = await join("speaker");
  const say = async (from: number, to: number): Promise<void> => {
    for (let index = from; index < to; index += 1) {
      speaker.publish("x", Buffer.alloc(1000, index), { qos: 1 });
      // Each in a chunk of its own, or the first would bring them all.
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  await say(0, 60);
  await slow.settled();
  const count = (): number => slow.packets.filter(({ cmd }) => cmd === "publish").length;
  expect(count()).toBeLessThan(20);
  // It acknowledges: all come, none is lost.
  for (let heard = 0; heard < 60; heard += 1)
    slow.send({ cmd: "puback", messageId: (await slow.next("publish")).messageId as number });
  expect(dropped()).toBe(0);
  await say(60, 120);
  for (let waited = 0; waited < 12; waited += 1) await clock.advance(500);
  await speaker.settled();
  expect(dropped()).toBeGreaterThan(0);
});

test("a client that reads nothing at all is disconnected", async () => {
  await first({ drainTimeoutMs: 5000 });
  const deaf = await join("deaf");
  await deaf.subscribe("x");
  deaf.stopReading();
  const speaker = await join("speaker");
  for (let round = 0; broker.clientCount() === 2 && round < 200; round += 1) {
    for (let index = 0; index < 10; index += 1) speaker.publish("x", Buffer.alloc(100_000));
    await clock.advance(1000);
  }
  expect(broker.clientCount()).toBe(1);
});

test("of too many sessions that wait, the oldest goes; of too many clients, the newest", async () => {
  await first({ sessionsMax: 2, clientsMax: 3 });
  for (const name of ["one", "two", "three"]) await (await join(name, { clean: false })).leave();
  const present = async (clientId: string): Promise<unknown> => {
    const client = await RawClient.join(broker.port, { clientId, clean: false });
    return (await client.next("connack")).sessionPresent;
  };
  expect([await present("one"), await present("two"), await present("three")]).toEqual([false, true, true]);
  const fourth = await RawClient.join(broker.port, { clientId: "fourth" });
  expect(await fourth.next("connack")).toMatchObject({ returnCode: 3 });
  await fourth.closed();
});

test("what there is no room to retain is passed on, and does not leave an older value behind", async () => {
  await first({ retainedMessagesMax: 20, retainedBytesMax: 20_000 });
  const app = await join("app");
  await app.subscribe("r");
  app.publish("r", "old", { retain: true });
  app.publish("r", Buffer.alloc(20_000, "n"), { retain: true });
  expect((await app.heard()).map(({ length }) => length)).toEqual([3, 20_000]);
  const late = await join("late");
  await late.subscribe("r");
  expect(await late.heard()).toEqual([]);
  expect(dropped()).toBe(1);
});

test("packets that come in pieces may not fill the memory", async () => {
  await first({ partialBytesMax: 100_000 });
  const clients = [await join("one"), await join("two"), await join("three")];
  const head = Buffer.from([0x30, 0xc0, 0x84, 0x3d]);
  const piece = Buffer.concat([head, Buffer.alloc(45_000)]);
  const ping = Buffer.from([0xc0, 0]);
  for (const client of clients.slice(0, 2)) {
    // The response to the ping shows that the broker has read from this client before the next one writes.
    client.write(Buffer.concat([ping, piece]));
    await client.next("pingresp");
  }
  clients[2]?.write(piece);
  await clients[2]?.closed();
  expect([clients[0]?.isClosed, clients[1]?.isClosed]).toEqual([false, false]);
});

test("a session is its owner's, and ends with the owner", async () => {
  await first();
  const mine = { clean: false, username: "anna" };
  const before = await join("phone", mine);
  await before.subscribe("private", { qos: 1 });
  await before.cut();
  broker.publish("private", "secret", { qos: 1 });
  const thief = await RawClient.join(broker.port, { clientId: "phone", clean: false, username: "eve" });
  expect(await thief.next("connack")).toMatchObject({ sessionPresent: false });
  expect(await thief.heard()).toEqual([]);
  await thief.leave();
  await (await join("tablet", mine)).leave();
  expect(broker.endWhere((who) => who === "anna")).toBe(0);
  const again = await RawClient.join(broker.port, { clientId: "tablet", ...mine });
  expect(await again.next("connack")).toMatchObject({ sessionPresent: false });
});

test("the gateway hears what was retained before it asked", async () => {
  await first();
  const plug = await join("plug");
  plug.publish("plug/lwt", "Online", { retain: true });
  await plug.settled();
  const seen: unknown[] = [];
  await broker.subscribe("plug/+", ({ topic, payload, retain }) => seen.push([topic, `${payload}`, retain]));
  expect(seen).toEqual([["plug/lwt", "Online", true]]);
});
