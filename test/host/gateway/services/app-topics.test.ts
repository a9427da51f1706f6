/** The relay of apps' own topics: what a device may use, and the limits that protect the gateway. */
import { describe, expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import { type Grant, isGranted } from "../../../../host/gateway/services/app-topics/grants.ts";
import { openRelay } from "../../../../host/gateway/services/app-topics/relay.ts";
import { topicRules } from "../../../../host/server/access/acl.ts";
import { decodeMessage } from "../../../../protocols/message.ts";
import { TOPIC_ACTIONS } from "../../../../protocols/table.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";
import { LinkedBrokers } from "../../../support/mqtt/linked-brokers.ts";
import { until } from "../../../support/until.ts";

describe("grants", () => {
  const grants: readonly Grant[] = [
    { publish: ["house/{device}/+"], subscribe: ["weather/+/wind"] },
    { devices: ["lamp"], publish: ["lights/#"] },
    // The configuration refuses these. They must be of no use even so.
    { devices: ["rogue"], publish: ["#", "tardi/#", "$SYS/#"], subscribe: ["#", "+/#"] },
  ];

  test.each([
    ["pot", "publish", "apps/pot/state", true],
    ["pot", "publish", "apps/pot", true],
    ["pot", "publish", "apps/pot-2/state", false],
    ["pot", "publish", "apps/pot/+", false],
    ["pot", "publish", "apps/pot/a\u0000", false],
    ["pot", "publish", "apps/pot/\uffff", false],
    ["pot", "publish", "house/pot/level", true],
    ["pot", "publish", "house/lamp/level", false],
    ["pot", "publish", "house/pot/level/more", false],
    ["pot", "publish", "weather/roof/wind", false],
    ["pot", "publish", "lights/hall", false],
    ["lamp", "publish", "lights/hall", true],
    ["pot", "subscribe", "apps/pot/#", true],
    ["pot", "subscribe", "apps/pot/#/x", false],
    ["pot", "subscribe", "apps/+/state", false],
    ["pot", "subscribe", "apps/#", false],
    ["pot", "subscribe", "weather/+/wind", true],
    ["pot", "subscribe", "weather/roof/wind", true],
    ["pot", "subscribe", "weather/#", false],
    ["pot", "subscribe", "weather/+/+", false],
    ["rogue", "publish", "tardi/lab/pot/up", false],
    ["rogue", "publish", "tardi/lab/bridge/request/command", false],
    ["rogue", "publish", "$SYS/x", false],
    ["rogue", "publish", "", false],
    ["rogue", "subscribe", "#", false],
    ["rogue", "subscribe", "+/lab/pot/down", false],
  ] as const)("%s may %s %j: %s", (device, use, topic, expected) => {
    expect(isGranted(grants, device, use, topic)).toBe(expected);
  });

  test("the embedded broker gives a device with an MQTT client the same topics of its own", () => {
    const rules = topicRules(SITE);
    const client = {
      id: "pot",
      principal: { kind: "device", device: "pot", topics: [], credential: "" },
    } as const;
    const topics = ["apps/pot", "apps/pot/a/b", "apps/pot-2/a", "apps/lamp/a"];
    expect(topics.map((topic) => rules.publish(client, topic))).toEqual([
      "route",
      "route",
      "TOPIC_FOREIGN",
      "TOPIC_FOREIGN",
    ]);
    const filters = ["apps/pot/+/a", "apps/+/a", "apps/#"];
    expect(filters.map((filter) => rules.subscribe(client, filter))).toEqual([
      undefined,
      "TOPIC_FOREIGN",
      "TOPIC_FOREIGN",
    ]);
  });

  test("the configuration refuses a grant of the gateway's own topics", () => {
    const load = (filter: string) =>
      loadConfig(`appTopics: { grants: [{ publish: ["${filter}"] }] }`, "t.yaml");
    expect(() => load("tardi/#")).toThrow(/"tardi\/#" must begin with a plain word/);
    expect(() => load("a/b#")).toThrow(/is not a topic filter/);
    expect(load("a/{device}/#").appTopics?.grants).toHaveLength(1);
  });
});

async function relayWorld() {
  const world = new GatewayWorld();
  const settings: { grants: readonly Grant[] } = { grants: [] };
  await world.open({ features: [openRelay(() => settings.grants)] });
  const model = await world.device("pot");
  const client = world.broker.connect({ clientId: "watcher" });
  const [published, delivered]: [string[], string[]] = [[], []];
  await client.subscribe("apps/#", ({ topic }) => published.push(topic));
  await client.subscribe(`tardi/${SITE}/pot/down`, ({ payload }) => {
    const decoded = decodeMessage(payload);
    if (decoded.ok && decoded.message.kind === "topic") delivered.push(decoded.message.topic);
  });
  const greet = async (): Promise<void> => {
    model.connect();
    await world.clock.advance(100);
  };
  const send = async (
    action: (typeof TOPIC_ACTIONS)[number],
    topic: string,
    payload = "x",
  ): Promise<void> => {
    const message = {
      action: TOPIC_ACTIONS.indexOf(action),
      topic,
      payload: new TextEncoder().encode(payload),
    };
    model.raw({ kind: "topic", ...message });
    await world.clock.advance(10);
  };
  const publish = async (...topics: readonly string[]): Promise<void> => {
    for (const topic of topics) client.publish(topic, "x");
    await world.clock.advance(10);
  };
  const errors = (code: string) => world.gateway.errors().find((error) => error.code === code);
  return { world, settings, published, delivered, greet, send, publish, errors };
}

test("it relays nothing before a hello, and names a topic that it refuses", async () => {
  const { send, greet, published, errors } = await relayWorld();
  await send("publish", "apps/pot/early");
  await greet();
  await send("publish", "apps/lamp/state");
  await send("publish", "apps/pot/state");
  expect(published).toEqual(["apps/pot/state"]);
  expect(errors("MQTT_TOPIC_REFUSED")?.last[0]?.message).toMatch(
    /^pot may not publish on "apps\/lamp\/state"/,
  );
});

test("a subscription ends with the next hello or with its grant, and overlapping ones deliver once", async () => {
  const { send, greet, publish, delivered, settings } = await relayWorld();
  settings.grants = [{ subscribe: ["house/#"] }];
  await greet();
  for (const filter of ["apps/pot/#", "apps/pot/+", "house/+"]) await send("subscribe", filter, "");
  await publish("apps/pot/a", "house/a");
  settings.grants = [];
  await publish("apps/pot/b", "house/b");
  await greet();
  await publish("apps/pot/c");
  expect(delivered).toEqual(["apps/pot/a", "house/a", "apps/pot/b"]);
});

test("a flood is cut down to what a serial line carries, and the rest is counted", async () => {
  const { world, send, greet, publish, delivered, errors } = await relayWorld();
  await greet();
  await send("subscribe", "apps/pot/#", "");
  await publish(...Array.from({ length: 100 }, () => "apps/pot/a"));
  expect([delivered.length, errors("QUEUE_FULL")?.count]).toEqual([32, 68]);
  await world.clock.advance(100);
  await publish("apps/pot/later");
  expect(delivered.at(-1)).toBe("apps/pot/later");
});

test("a device has 64 retained topics and 32 subscriptions", async () => {
  const { world, send, greet, errors } = await relayWorld();
  await greet();
  for (let index = 0; index <= 64; index += 1) await send("retain", `apps/pot/${index}`);
  expect([63, 64].map((index) => world.broker.retained(`apps/pot/${index}`) !== undefined)).toEqual([
    true,
    false,
  ]);
  await send("retain", "apps/pot/0", "");
  await send("retain", "apps/pot/64");
  expect(world.broker.retained("apps/pot/64")).toBeDefined();
  for (let index = 0; index <= 32; index += 1) await send("subscribe", `apps/pot/in/${index}`, "");
  expect(errors("POOL_FULL")?.count).toBe(2);
});

test("what one node relays reaches the relays of all nodes once", async () => {
  const site = await LinkedBrokers.open();
  onTestFinished(() => site.close());
  const heard: string[] = [];
  for (const [name, { broker }] of Object.entries(site.boxes))
    await broker.subscribe("apps/#", ({ topic }) => heard.push(`${name} ${topic}`));
  await site.pass(1000);
  for (const topic of ["apps/1", "apps/2"]) site.boxes.a.broker.publish(topic, "x", { isRelayed: true });
  await until("all have heard", () => heard.length >= 6);
  expect(heard.sort()).toEqual(["a apps/1", "a apps/2", "b apps/1", "b apps/2", "c apps/1", "c apps/2"]);
});
