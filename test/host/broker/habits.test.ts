/**
 * What phone apps, ESPHome, Tasmota, Zigbee2MQTT, Node-RED and Home Assistant do at a broker, in MQTT 3.1.1
 * and 5.
 */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { GREETING_MS } from "../../../host/broker/client.ts";
import type { EmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";
import { until } from "../../support/until.ts";

let broker: EmbeddedBroker<string>;
let clock: SimulatedClock;
const clients: RawClient[] = [];
type Options = Omit<Parameters<typeof RawClient.join>[1], "clientId">;

beforeEach(async () => {
  clock = new SimulatedClock();
  broker = await openTestBroker({ clock });
});
afterEach(async () => {
  for (const client of clients.splice(0)) if (!client.isClosed) await client.cut();
  await broker.close();
});

async function join(clientId: string, options: Options = {}): Promise<RawClient> {
  const client = await RawClient.join(broker.port, { clientId, ...options });
  clients.push(client);
  await client.next("connack");
  return client;
}
const stored = (version: number): Options =>
  version === 5 ? { clean: false, properties: { sessionExpiryInterval: 3600 } } : { clean: false };

describe.each([4, 5] as const)("MQTT version %i", (protocolVersion) => {
  const v = { protocolVersion };

  test("a retained message comes with its flag, until an empty one removes it", async () => {
    const plug = await join("plug", v);
    plug.publish("plug/state", "ON", { qos: 1, retain: true });
    await plug.next("puback");
    const app = await join("app", v);
    await app.subscribe("plug/+");
    expect(await app.next("publish")).toMatchObject({ topic: "plug/state", retain: true });
    plug.publish("plug/state", "", { qos: 1, retain: true });
    expect(await app.next("publish")).toMatchObject({ retain: false, payload: Buffer.alloc(0) });
    const late = await join("late", v);
    await late.subscribe("#");
    expect(await late.heard()).toEqual([]);
  });

  test("a will is published when the connection is cut, and not when the client says goodbye", async () => {
    const app = await join("app", v);
    await app.subscribe("+/lwt", { qos: 1 });
    const will = (topic: string) => ({
      topic,
      payload: Buffer.from("Offline"),
      qos: 1 as const,
      retain: true,
    });
    const polite = await join("polite", { ...v, will: will("polite/lwt") });
    await polite.leave();
    const plug = await join("plug", { ...v, will: will("plug/lwt") });
    await plug.cut();
    expect(await app.next("publish")).toMatchObject({ topic: "plug/lwt", retain: false });
    expect(await app.heard()).toEqual([]);
    const late = await join("late", v);
    await late.subscribe("#");
    expect(await late.next("publish")).toMatchObject({ topic: "plug/lwt", retain: true });
  });

  test("a session keeps what came at QoS 1 and 2, in order, and nothing of QoS 0", async () => {
    const before = await join("app", { ...v, ...stored(protocolVersion) });
    await before.subscribe("q/#", { qos: 2 });
    await before.cut();
    const other = await join("other", v);
    other.publish("q/0", "zero");
    other.publish("q/1", "one", { qos: 1 });
    other.publish("q/2", "two", { qos: 2 });
    await other.next("pubrec");
    const client = await RawClient.join(broker.port, { clientId: "app", ...v, ...stored(protocolVersion) });
    clients.push(client);
    expect(await client.next("connack")).toMatchObject({ sessionPresent: true });
    // Who has just connected may not listen yet.
    expect(await client.heard()).toEqual([]);
    await clock.advance(GREETING_MS);
    expect([await client.next("publish"), await client.next("publish")]).toMatchObject([
      { payload: Buffer.from("one"), qos: 1, dup: false },
      { payload: Buffer.from("two"), qos: 2, dup: false },
    ]);
    expect(await client.heard()).toEqual([]);
  });

  test("QoS 2 messages come once each, whatever is repeated", async () => {
    const app = await join("app", v);
    await app.subscribe("e", { qos: 2 });
    const sender = await join("sender", v);
    for (let messageId = 1; messageId <= 20; messageId += 1) {
      sender.publish("e", `${messageId}`, { qos: 2, messageId });
      if (messageId % 5 === 0) sender.publish("e", `${messageId}`, { qos: 2, messageId, dup: true });
      sender.send({ cmd: "pubrel", messageId });
    }
    const heard: string[] = [];
    while (heard.length < 20) {
      const { payload, messageId } = await app.next("publish");
      heard.push(`${payload}`);
      app.send({ cmd: "pubrec", messageId: messageId as number });
      expect(await app.next("pubrel")).toMatchObject({ messageId });
      app.send({ cmd: "pubcomp", messageId: messageId as number });
    }
    expect(heard).toEqual([...Array(20).keys()].map((index) => `${index + 1}`));
    expect(await app.heard()).toEqual([]);
  });

  test("an identifier of QoS 2 is free again in a clean session", async () => {
    const app = await join("app", v);
    await app.subscribe("m");
    for (const text of ["first", "second"]) {
      const meter = await join("meter", v);
      meter.publish("m", text, { qos: 2, messageId: 7 });
      await meter.next("pubrec");
      await meter.cut();
    }
    expect(await app.heard()).toEqual(["first", "second"]);
  });

  test("members of a shared subscription split the work", async () => {
    const workers = [await join("one", v), await join("two", v)];
    for (const worker of workers) expect(await worker.subscribe("$share/g/work/+", { qos: 1 })).toEqual([1]);
    const sender = await join("sender", v);
    for (let index = 0; index < 10; index += 1) sender.publish(`work/${index}`, `${index}`);
    await sender.settled();
    const heard = [await (workers[0] as RawClient).heard(), await (workers[1] as RawClient).heard()];
    expect(heard.map(({ length }) => length)).toEqual([5, 5]);
    expect(heard.flat().sort()).toEqual([...Array(10).keys()].map(String));
  });

  test("what a member of a group leaves behind goes to another", async () => {
    const [one, two] = [await join("one", v), await join("two", v)];
    await one.subscribe("$share/g/work", { qos: 1 });
    const sender = await join("sender", v);
    sender.publish("work", "job", { qos: 1 });
    expect(await one.next("publish")).toMatchObject({ payload: Buffer.from("job") });
    await two.subscribe("$share/g/work", { qos: 1 });
    await one.cut();
    expect(await two.next("publish")).toMatchObject({ payload: Buffer.from("job") });
  });

  test("a client with overlapping subscriptions gets one copy, at the highest QoS", async () => {
    const app = await join("app", v);
    for (const [qos, filter] of ["ov/a/state", "ov/#", "ov/+/state"].entries())
      await app.subscribe(filter, { qos });
    const plug = await join("plug", v);
    plug.publish("ov/a/state", "press", { qos: 1 });
    expect(await app.next("publish")).toMatchObject({ qos: 1 });
    expect(await app.heard()).toEqual([]);
  });

  test("a message of a megabyte is kept, and reaches a new subscriber", async () => {
    const bridge = await join("zigbee2mqtt", v);
    const payload = Buffer.alloc(1_000_000, "a");
    for (let index = 0; index < 3; index += 1) bridge.publish(`bridge/${index}`, payload, { retain: true });
    await bridge.settled();
    const app = await join("app", v);
    await app.subscribe("bridge/#");
    for (let index = 0; index < 3; index += 1)
      expect((await app.next("publish")).payload).toHaveLength(payload.length);
  });

  test("a phone that asks for everything gets a thousand retained topics", async () => {
    const many = await join("many", v);
    for (let index = 0; index < 1000; index += 1) many.publish(`many/${index}`, `${index}`, { retain: true });
    await many.settled();
    const app = await join("app", v);
    await app.subscribe("#");
    await until("all are there", async () => (await app.heard()).length === 1000);
  });

  test("the older of two connections with one client id ends", async () => {
    const older = await join("twice", v);
    const newer = await join("twice", v);
    await older.closed();
    if (protocolVersion === 5) expect(await older.next("disconnect")).toMatchObject({ reasonCode: 0x8e });
    await newer.settled();
  });

  test("a client that is silent for one and a half times its keep-alive is gone", async () => {
    const [app, plug] = [
      await join("app", v),
      await join("plug", {
        ...v,
        keepalive: 10,
        will: { topic: "lwt", payload: Buffer.from("gone"), qos: 0, retain: false },
      }),
    ];
    await app.subscribe("lwt");
    await clock.advance(14_000);
    expect(plug.isClosed).toBe(false);
    await clock.advance(2000);
    await plug.closed();
    expect(await app.heard()).toEqual(["gone"]);
  });

  test("a topic beginning with $ is nothing for a wildcard", async () => {
    const app = await join("app", v);
    await app.subscribe("#");
    expect(await app.heard()).toEqual([]);
    await app.subscribe("$SYS/broker/clients/+");
    expect((await app.heard()).length).toBeGreaterThan(2);
  });

  test("what is refused is told where the version can, and the connection lives", async () => {
    const app = await join("app", v);
    expect(await app.subscribe("forbidden/#")).toEqual([protocolVersion === 5 ? 0x87 : 0x80]);
    expect(await app.subscribe("a/#/b")).toEqual([protocolVersion === 5 ? 0x8f : 0x80]);
    app.publish("forbidden/x", "x", { qos: 1 });
    const { reasonCode } = await app.next("puback");
    expect(reasonCode ?? 0).toBe(protocolVersion === 5 ? 0x87 : 0);
    await app.settled();
  });
});

test("a client of MQTT 3.1 is served", async () => {
  const old = await join("old", { protocolId: "MQIsdp", protocolVersion: 3 });
  await old.subscribe("o");
  old.publish("o", "x");
  expect(await old.heard()).toEqual(["x"]);
});

test("a nameless client gets a name for a clean session, and none for another", async () => {
  await join("");
  const refused = await RawClient.reach(broker.port);
  // CONNECT of "MQTT" 4 with no flag and no name, which mqtt-packet does not write.
  refused.write(Buffer.from("100c00044d515454040000000000", "hex"));
  expect(await refused.next("connack")).toMatchObject({ returnCode: 2 });
  await refused.closed();
  const named = await RawClient.join(broker.port, { clientId: "", protocolVersion: 5 });
  clients.push(named);
  const { properties } = await named.next("connack");
  expect((properties as { assignedClientIdentifier: string }).assignedClientIdentifier).toMatch(/^auto-/);
});

test("a bridge hears no echo, and sees what is to be kept", async () => {
  const bridge = await join("bridge", { bridgeMode: true } as Options);
  await bridge.subscribe("#");
  bridge.publish("x", "mine");
  const other = await join("other");
  other.publish("x", "theirs", { retain: true });
  await other.settled();
  expect(await bridge.next("publish")).toMatchObject({ payload: Buffer.from("theirs"), retain: true });
});
