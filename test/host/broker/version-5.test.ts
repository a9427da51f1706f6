/** What MQTT 5 added, from both sides: what the broker honours, and what it asks of clients. */
import type { IClientPublishOptions } from "mqtt";
import { afterEach, beforeEach, expect, test } from "vitest";
import { GREETING_MS } from "../../../host/broker/client.ts";
import type { EmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";

let broker: EmbeddedBroker<string>;
let clock: SimulatedClock;
const clients: RawClient[] = [];
type Options = Omit<Parameters<typeof RawClient.join>[1], "clientId">;
type Properties = NonNullable<IClientPublishOptions["properties"]>;

beforeEach(async () => {
  clock = new SimulatedClock();
  broker = await openTestBroker({ clock, limits: { packetBytesMax: 100_000 } });
});
afterEach(async () => {
  for (const client of clients.splice(0)) if (!client.isClosed) await client.cut();
  await broker.close();
});

async function join(
  clientId: string,
  options: Options = {},
): Promise<RawClient & { readonly connack: object }> {
  const client = await RawClient.join(broker.port, { clientId, protocolVersion: 5, ...options });
  clients.push(client);
  return Object.assign(client, { connack: await client.next("connack") });
}
const session = (sessionExpiryInterval: number, clean = false): Options => ({
  clean,
  properties: { sessionExpiryInterval },
});

test("CONNACK tells the limits", async () => {
  expect((await join("app")).connack).toMatchObject({
    properties: { receiveMaximum: 1024, maximumPacketSize: 100_000, topicAliasMaximum: 64 },
  });
  // Longer than a session waits.
  expect((await join("old", session(4_000_000_000))).connack).toMatchObject({
    properties: { sessionExpiryInterval: 2_592_000 },
  });
});

test("a will waits for its delay, and for nothing longer than the session; who is back in time has none", async () => {
  const app = await join("app");
  await app.subscribe("+/lwt", { qos: 1 });
  const will = (name: string, willDelayInterval: number) => ({
    will: {
      ...{ topic: `${name}/lwt`, payload: Buffer.from("gone"), qos: 1 as const, retain: false },
      properties: { willDelayInterval, contentType: "text/plain" },
    },
  });
  const leaving = async (name: string, delay: number, expiry: number): Promise<void> =>
    (await join(name, { ...session(expiry), ...will(name, delay) })).cut();
  await leaving("late", 10, 60);
  await leaving("short", 100, 5);
  await leaving("back", 10, 60);
  await clock.advance(4000);
  expect(await app.heard()).toEqual([]);
  await join("back", session(60));
  await clock.advance(1500);
  const first = await app.next("publish");
  // The delay is not the subscriber's business, and no property of a PUBLISH.
  expect(first).toMatchObject({ topic: "short/lwt", properties: { contentType: "text/plain" } });
  expect(first.properties).not.toHaveProperty("willDelayInterval");
  await clock.advance(5000);
  expect(await app.next("publish")).toMatchObject({ topic: "late/lwt" });
  await clock.advance(60_000);
  expect(await app.heard()).toEqual([]);
});

test("a client that leaves with reason 4 wants its will", async () => {
  const app = await join("app");
  await app.subscribe("lwt");
  const plug = await join("plug", {
    will: { topic: "lwt", payload: Buffer.from("x"), qos: 0, retain: false },
  });
  plug.send({ cmd: "disconnect", reasonCode: 4 });
  expect(await app.next("publish")).toMatchObject({ topic: "lwt" });
});

test("a session lives as long as it was asked to", async () => {
  const isPresent = async (options: Options): Promise<unknown> => {
    const client = await join("s", options);
    const { sessionPresent } = client.connack as { sessionPresent: boolean };
    await client.leave();
    return sessionPresent;
  };
  expect(await isPresent(session(5, true))).toBe(false);
  await clock.advance(4000);
  expect(await isPresent(session(5))).toBe(true);
  await clock.advance(6000);
  expect(await isPresent(session(5))).toBe(false);
  // Prolonged at the end, then taken up by a connection that wants no session after it.
  const client = await join("s", session(1));
  client.send({ cmd: "disconnect", reasonCode: 0, properties: { sessionExpiryInterval: 50 } });
  await client.closed();
  await clock.advance(20_000);
  expect(await isPresent({ clean: false })).toBe(true);
  expect(await isPresent({ clean: false })).toBe(false);
});

test("a message is worth nothing when its time is over, kept, queued or retained", async () => {
  await (async () => {
    const away = await join("away", session(600));
    await away.subscribe("ex/#", { qos: 1 });
    await away.cut();
  })();
  const sender = await join("sender");
  for (const messageExpiryInterval of [2, 60])
    sender.publish(`ex/${messageExpiryInterval}`, "x", {
      qos: 1,
      retain: true,
      properties: { messageExpiryInterval },
    });
  await sender.settled();
  await clock.advance(10_000);
  const back = await join("away", session(600));
  await clock.advance(GREETING_MS);
  const late = await join("late");
  await late.subscribe("ex/#");
  for (const client of [back, late]) {
    expect(await client.next("publish")).toMatchObject({
      topic: "ex/60",
      properties: { messageExpiryInterval: 50 },
    });
    expect(await client.heard()).toEqual([]);
  }
});

test("subscription options: no echo, retained messages when wanted, their flag as it was", async () => {
  const app = await join("app");
  app.publish("o", "kept", { retain: true });
  const asked = async (options: object): Promise<string[]> => {
    await app.subscribe("o", options);
    const heard = await app.heard();
    app.packets.length = 0;
    return heard;
  };
  expect(await asked({ rh: 2 })).toEqual([]);
  expect(await asked({ rh: 1 })).toEqual([]);
  expect(await asked({ rh: 0 })).toEqual(["kept"]);
  app.send({ cmd: "unsubscribe", messageId: 5, unsubscriptions: ["o", "nothing"] });
  expect(await app.next("unsuback")).toMatchObject({ granted: [0, 0x11] });
  expect(await asked({ rh: 1, nl: true, rap: true })).toEqual(["kept"]);
  app.publish("o", "echo");
  const other = await join("other");
  other.publish("o", "theirs", { retain: true });
  expect(await app.next("publish")).toMatchObject({ payload: Buffer.from("theirs"), retain: true });
  expect(await app.heard()).toEqual([]);
});

test("one copy brings the identifiers of all subscriptions that match", async () => {
  const app = await join("app");
  for (const [index, filter] of ["id/#", "id/+/state", "id/a/state", "other"].entries())
    await app.subscribe(filter, { subscriptionIdentifier: index + 1 });
  app.publish("id/a/state", "press");
  const { properties } = await app.next("publish");
  expect(properties).toMatchObject({ subscriptionIdentifier: [1, 2, 3] });
  expect(await app.heard()).toEqual([]);
});

test("topics are shortened in both directions, for one connection", async () => {
  const app = await join("app", { properties: { topicAliasMaximum: 1 } });
  await app.subscribe("al/#");
  const phone = await join("phone");
  for (const [topic, topicAlias] of [
    ["al/1", 1],
    ["al/2", 2],
    ["", 1],
    ["", 2],
  ] as const)
    phone.publish(topic, `${topicAlias}`, { properties: { topicAlias } });
  await phone.settled();
  await app.settled();
  expect(app.packets).toMatchObject([
    { topic: "al/1", payload: Buffer.from("1"), properties: { topicAlias: 1 } },
    { topic: "al/2", payload: Buffer.from("2") },
    { topic: "", payload: Buffer.from("1"), properties: { topicAlias: 1 } },
    { topic: "al/2", payload: Buffer.from("2") },
  ]);
  phone.publish("", "x", { properties: { topicAlias: 3 } });
  expect(await phone.next("disconnect")).toMatchObject({ reasonCode: 0x82 });
  const again = await join("phone");
  again.publish("al/1", "x", { properties: { topicAlias: 65 } });
  expect(await again.next("disconnect")).toMatchObject({ reasonCode: 0x94 });
});

test("a client gets no more at once than it takes, and nothing too large for it", async () => {
  const app = await join("app", { properties: { receiveMaximum: 2, maximumPacketSize: 64 } });
  await app.subscribe("f", { qos: 1 });
  const sender = await join("sender");
  for (const text of ["1", "x".repeat(100), "2", "3"]) sender.publish("f", text, { qos: 1 });
  await sender.settled();
  expect(await app.heard()).toEqual(["1", "2"]);
  app.send({ cmd: "puback", messageId: (await app.next("publish")).messageId as number });
  expect(await app.heard()).toEqual(["2", "3"]);
});

test("a client that leaves too many QoS 2 messages open, or sends too much at once, is told why it goes", async () => {
  const sender = await join("sender");
  for (let messageId = 1; messageId <= 1025; messageId += 1) sender.publish("q", "", { qos: 2, messageId });
  expect(await sender.next("disconnect")).toMatchObject({ reasonCode: 0x93 });
  const large = await join("large");
  large.publish("q", Buffer.alloc(100_001));
  expect(await large.next("disconnect")).toMatchObject({ reasonCode: 0x95 });
});

test("user properties and the rest travel unaltered, to MQTT 3.1.1 not at all", async () => {
  const [app, old] = [await join("app"), await join("old", { protocolVersion: 4 })];
  for (const client of [app, old]) await client.subscribe("p", { qos: 2 });
  const properties: Properties = {
    ...{ payloadFormatIndicator: true, contentType: "text/plain", responseTopic: "answer" },
    ...{ correlationData: Buffer.from([1, 0, 2]), userProperties: { b: ["2", "1"], a: "3" } },
  };
  app.publish("p", "x", { qos: 2, properties });
  expect((await app.next("publish")).properties).toEqual(properties);
  expect(await old.next("publish")).toMatchObject({ payload: Buffer.from("x") });
});

test("a log-in of several steps is refused by its name", async () => {
  const client = await RawClient.join(broker.port, {
    ...{ clientId: "scram", protocolVersion: 5 },
    properties: { authenticationMethod: "SCRAM-SHA-256" },
  });
  expect(await client.next("connack")).toMatchObject({ reasonCode: 0x8c });
  await client.closed();
});
