// @module-tag slow
/** Linked brokers behave as one towards their clients, also through cuts and power cuts. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { QUEUE_MESSAGES_MAX, QUEUE_MS } from "../../../host/broker/mesh/sender.ts";
import type { Delivery } from "../../../host/io/seams.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { LinkedBrokers, NODES, type NodeName } from "../../support/mqtt/linked-brokers.ts";
import type { RawClient } from "../../support/mqtt/mqtt-raw.ts";

const AWAY_MS = 7000;
const RETAINED = { qos: 1, retain: true } as const;
let site: LinkedBrokers;
let plug: RawClient;
beforeEach(async () => {
  site = await LinkedBrokers.open();
  plug = await site.join("a", "plug", { username: "ann" });
});
afterEach(() => site.close());

async function gatewayAt(node: NodeName, filter: string): Promise<Delivery[]> {
  const deliveries: Delivery[] = [];
  await site.boxes[node].broker.subscribe(filter, (delivery) => deliveries.push(delivery));
  return deliveries;
}
async function say(client: RawClient, ...message: Parameters<RawClient["publish"]>): Promise<void> {
  client.publish(...message);
  await client.settled();
}
async function isAcknowledged(): Promise<boolean> {
  await plug.settled();
  return plug.packets.some(({ cmd }) => cmd === "puback");
}
const counted = (name: string): number | undefined =>
  site.boxes.a.meter.counts.get(`tardigrade_broker_${name}_total`);

describe("routing", () => {
  test("every subscriber gets a message once, from clients and gateways alike", async () => {
    const apps = await Promise.all(NODES.map((node) => site.subscriber(node, "t/#")));
    for (const qos of [0, 1, 2] as const) await say(plug, "t/x", `qos ${qos}`, { qos });
    site.boxes.c.broker.publish("t/y", "gateway");
    await site.pass(2000);
    for (const app of apps) expect(await app.heard()).toEqual(["qos 0", "qos 1", "qos 2", "gateway"]);
  });

  test("a message goes only where somebody subscribes, and what the rules refuse nowhere", async () => {
    const app = await site.subscriber("b", "+/x");
    await say(plug, "t/x", "first");
    await say(plug, "forbidden/x", "refused");
    await app.leave();
    await site.pass(500);
    await say(plug, "t/x", "second");
    expect(site.traffic.ab?.match(/first|second|refused/g)).toEqual(["first"]);
    expect(site.traffic.ac).not.toMatch(/first|second|refused|\$SYS/);
  });

  test("the gateway of another node knows who published", async () => {
    const deliveries = await gatewayAt("b", "t");
    await say(plug, "t", "x");
    expect(deliveries).toMatchObject([{ clientId: "plug", sender: "ann", address: "127.0.0.1" }]);
  });

  test("one member of a shared subscription gets each message", async () => {
    const members = [await site.subscriber("b", "$share/g/t"), await site.subscriber("c", "$share/g/t")];
    await site.subscriber("b", "t");
    for (const text of "1234") await say(plug, "t", text);
    members.push(await site.subscriber("a", "$share/g/t"));
    await say(plug, "t", "5");
    const heard = await Promise.all(members.map(async (member) => (await member.heard()).join("")));
    expect(heard.sort()).toEqual(["13", "24", "5"]);
  });
});

describe("cuts", () => {
  test.each(["ab", "ba"])("QoS 1 comes once and in order through a cut of %s", async (direction) => {
    const app = await site.subscriber("b", "t");
    site.cuts.add(direction);
    for (const text of "123") await say(plug, "t", text, { qos: 1 });
    await site.pass(2000);
    expect(await isAcknowledged()).toBe(false);
    await site.heal();
    expect(await isAcknowledged()).toBe(true);
    expect(await app.heard()).toEqual(["1", "2", "3"]);
  });

  test("nobody waits for a node that is away; later only those get the message who were there", async () => {
    const [app, deliveries] = [await site.subscriber("b", "t/#"), await gatewayAt("b", "t/#")];
    site.isolate("b");
    await say(plug, "t/x", "kept", { qos: 1 });
    await say(plug, "t/urgent", "lost", { qos: 1 });
    await site.pass(AWAY_MS);
    expect(await isAcknowledged()).toBe(true);
    const newcomer = await site.subscriber("b", "t/#");
    await site.heal();
    expect([await app.heard(), await newcomer.heard(), deliveries]).toEqual([["kept"], [], []]);
  });

  test("what is too much or too old is dropped, and counted", async () => {
    const app = await site.subscriber("b", "t");
    site.isolate("b");
    await site.pass(AWAY_MS);
    for (let at = 0; at < QUEUE_MESSAGES_MAX + 3; at += 1) site.boxes.a.broker.publish("t", "x", { qos: 1 });
    expect(counted("link_dropped")).toBe(3);
    await site.pass(QUEUE_MS + 500);
    await site.heal();
    expect([counted("link_dropped"), await app.heard()]).toEqual([QUEUE_MESSAGES_MAX + 3, []]);
  });
});

describe("readings of third-party devices", () => {
  let taken: NodeName[];
  let disk: PromiseWithResolvers<void>;
  async function subscribeGateways(): Promise<void> {
    [taken, disk] = [[], Promise.withResolvers<void>()];
    for (const node of NODES)
      await site.boxes[node].broker.subscribe("t", ({ hold, storeAt }) => {
        if (storeAt !== "here") return;
        taken.push(node);
        hold?.(disk.promise);
      });
  }
  beforeEach(subscribeGateways);

  test("the node that the device is connected to stores them, and the PUBACK waits for that", async () => {
    await say(plug, "t", "21", { qos: 1 });
    await site.pass(AWAY_MS);
    expect(await isAcknowledged()).toBe(false);
    disk.resolve();
    await plug.next("puback");
    expect(taken).toEqual(["a"]);
  });

  test("a node that is cut off stores them once, and subscribers elsewhere are not needed", async () => {
    disk.resolve();
    site.isolate("a");
    await say(plug, "t", "21", { qos: 1 });
    await site.pass(AWAY_MS);
    expect(await isAcknowledged()).toBe(true);
    await site.heal();
    expect(taken).toEqual(["a"]);
  });

  test("a sender whose message cannot be stored is disconnected without a PUBACK", async () => {
    await say(plug, "t", "21", { qos: 1 });
    disk.reject(new TardigradeError("DISK_FULL", "The disk is full."));
    await plug.closed();
    expect([plug.packets.some(({ cmd }) => cmd === "puback"), counted("unserved")]).toEqual([false, 1]);
  });
});

describe("retained messages", () => {
  test("one that was acknowledged is on the other disks", async () => {
    plug.publish("t", "kept", RETAINED);
    await plug.next("puback");
    for (const node of NODES) site.isolate(node);
    await site.powerCut("b");
    expect(await site.retained("t")).toEqual(NODES.map(() => ["kept"]));
  });

  test("changes and removals on both sides of a cut merge, also after power cuts", async () => {
    const other = await site.join("c", "other");
    for (const topic of ["t/1", "t/2", "t/3"]) await say(plug, topic, "old", RETAINED);
    site.isolate("c");
    await site.pass(AWAY_MS);
    await say(other, "t/1", "earlier", RETAINED);
    await say(other, "t/3", "of c", RETAINED);
    await site.pass(500);
    await say(plug, "t/1", "later", RETAINED);
    await say(plug, "t/2", "", RETAINED);
    await site.pass(500);
    for (const node of NODES) site.isolate(node);
    for (const node of NODES) await site.powerCut(node);
    await site.pass(AWAY_MS);
    await site.heal();
    expect(await site.retained("t/#")).toEqual(NODES.map(() => ["later", "of c"]));
  });

  test("the last words of a node that reached only one reach all", async () => {
    site.cuts.add("ac");
    site.boxes.a.broker.publish("t", "last", RETAINED);
    await site.pass(500);
    site.isolate("a");
    await site.pass(AWAY_MS);
    expect(await site.retained("t")).toEqual(NODES.map(() => ["last"]));
  });

  test("a clock that is set back does not make the later one lose", async () => {
    await say(await site.join("b", "other"), "t", "first", RETAINED);
    site.clock.setWallMs(0);
    await say(plug, "t", "second", RETAINED);
    expect(await site.retained("t")).toEqual(NODES.map(() => ["second"]));
  });
});

describe("a client that moves", () => {
  const will = { topic: "lwt", payload: Buffer.from("offline"), ...RETAINED };

  test("ends its old connection without the will; the will of the new one counts", async () => {
    const app = await site.subscriber("c", "lwt");
    const old = await site.join("a", "lamp", { will });
    const moved = await site.join("b", "lamp", { will });
    await old.closed();
    expect(await site.retained("lwt")).toEqual([[], [], []]);
    await moved.cut();
    expect(`${(await app.next("publish")).payload}`).toBe("offline");
  });

  test.each([true, false])(
    "stays online though a node that was cut off fires its will: %s",
    async (retain) => {
      const app = await site.subscriber("c", "lwt");
      const old = await site.join("a", "lamp", { will: { ...will, retain }, keepalive: 2 });
      site.isolate("a");
      await site.pass(500);
      await say(await site.join("b", "lamp", { will }), "lwt", "online", RETAINED);
      await site.pass(AWAY_MS);
      await old.closed();
      await site.heal();
      expect(await app.heard()).toEqual(["online"]);
      expect(await site.retained("lwt")).toEqual(NODES.map(() => ["online"]));
    },
  );

  test("stays online when its old node comes back with the will on its disk", async () => {
    await site.join("a", "lamp", { will });
    await site.pass(500);
    site.isolate("a");
    await site.powerCut("a");
    await say(await site.join("b", "lamp", { will }), "lwt", "online", RETAINED);
    await site.heal();
    await site.pass(60_000);
    expect(await site.retained("lwt")).toEqual(NODES.map(() => ["online"]));
  });
});

test("a message for one log-in reaches only that log-in and the gateways, at every node", async () => {
  await plug.subscribe("private");
  const [others, gateway] = [
    await Promise.all(NODES.map((node) => site.subscriber(node, "private"))),
    await gatewayAt("c", "private"),
  ];
  site.boxes.b.broker.publish("private", "x", { qos: 1, to: "ann" });
  expect(await Promise.all([plug, ...others].map((client) => client.heard()))).toEqual([["x"], [], [], []]);
  expect(gateway).toHaveLength(1);
});
