// @module-tag slow
/**
 * What the broker has acknowledged is there after it was killed, after the power was cut, and after years of
 * notes.
 */
import { afterEach, expect, test } from "vitest";
import { GREETING_MS } from "../../../host/broker/client.ts";
import type { EmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";
import { seedsByTier } from "../../support/tier.ts";

let broker: EmbeddedBroker<string>;
let disk: SimulatedDisk;
let clock: SimulatedClock;
afterEach(() => broker.close().catch(() => undefined));

async function start(): Promise<void> {
  const storage = { disk, folder: "broker", segmentBytes: 64 * 1024, onFatal: () => undefined };
  broker = await openTestBroker({ clock, storage });
}
async function first(seed = 1): Promise<void> {
  clock = new SimulatedClock();
  disk = new SimulatedDisk({ random: seededRandom(seed) });
  await start();
}
/** The process is gone at once, and so is what the disk had not synced when the power was cut. */
async function crash(how: "kill" | "powerCut"): Promise<void> {
  disk[how]();
  await broker.close().catch(() => undefined);
  await start();
}
async function join(clientId: string, options: object = { clean: false }): Promise<RawClient> {
  return RawClient.join(broker.port, { clientId, ...options });
}

test.each(["kill", "powerCut"] as const)(
  "retained messages, sessions and their queues outlive a %s",
  async (how) => {
    await first();
    const [app, plug] = [await join("app"), await join("plug")];
    await app.subscribe("q/+", { qos: 2 });
    await app.subscribe("gone", { qos: 2 });
    app.send({ cmd: "unsubscribe", messageId: 9, unsubscriptions: ["gone"] });
    await app.next("unsuback");
    await app.cut();
    for (const [text, retain] of [
      ["old", true],
      ["new", true],
      ["live", false],
    ] as const) {
      plug.publish(`q/${retain}`, text, { qos: 1, retain });
      await plug.next("puback");
    }
    plug.publish("gone", "x", { qos: 1, retain: true });
    plug.publish("gone", "", { qos: 1, retain: true });
    await plug.next("puback");
    await plug.next("puback");
    await crash(how);
    const back = await join("app");
    expect(await back.next("connack")).toMatchObject({ sessionPresent: true });
    await clock.advance(GREETING_MS);
    expect(await back.heard()).toEqual(["old", "new", "live"]);
    const late = await join("late");
    await late.subscribe("#");
    expect(await late.heard()).toEqual(["new"]);
  },
);

test("nothing is acknowledged before it is on the disk, and answers keep their order", async () => {
  await first();
  const app = await join("app");
  await app.subscribe("q", { qos: 1 });
  await app.leave();
  const plug = await join("plug");
  await plug.next("connack");
  disk.failSyncs(1);
  plug.publish("q", "x", { qos: 1, messageId: 1 });
  plug.publish("nobody", "x", { qos: 1, messageId: 2 });
  await plug.settled();
  expect(plug.packets).toEqual([]);
});

test("a client that was there when the gateway died, and stays away, has its will published", async () => {
  await first();
  const will = (name: string) => ({
    will: { topic: `${name}/lwt`, payload: Buffer.from("Offline"), qos: 1 as const, retain: true },
  });
  for (const name of ["dead", "back", "polite"]) {
    const client = await join(name, will(name));
    client.publish(`${name}/lwt`, "Online", { qos: 1, retain: true });
    await client.next("puback");
    if (name === "polite") await client.leave();
  }
  await crash("powerCut");
  const back = await join("back", will("back"));
  await back.next("connack");
  const app = await join("app");
  await app.subscribe("+/lwt");
  expect(await app.heard()).toEqual(["Online", "Online", "Online"]);
  app.packets.length = 0;
  await clock.advance(61_000);
  expect(await app.next("publish")).toMatchObject({ topic: "dead/lwt", payload: Buffer.from("Offline") });
  expect(await app.heard()).toEqual([]);
});

test("a will that the rules forbid is not published after a restart", async () => {
  await first();
  const client = await join("sly", { will: { topic: "forbidden/set", payload: "on" } });
  client.publish("stored", "x", { qos: 1, retain: true });
  await client.next("puback");
  await crash("powerCut");
  const heard: string[] = [];
  await broker.subscribe("#", ({ topic }) => heard.push(topic));
  await clock.advance(61_000);
  expect(heard).toEqual(["stored"]);
});

test("the broker notices that the last record of its journal has become zeros", async () => {
  await first();
  const client = await join("plug", {});
  const [name] = (await disk.list("broker")).filter((one) => one.endsWith("segment"));
  const file = await disk.open(`broker/${name}`);
  let before = new Uint8Array(0);
  for (const topic of ["older", "newer"]) {
    before = (await file.read(0, file.sizeBytes())).slice();
    client.publish(topic, "x", { qos: 1, retain: true });
    await client.next("puback");
  }
  await broker.close();
  file.write(0, before);
  await start();
  expect(broker.isDamaged).toBe(true);
});

test("the journal takes a retained message of the largest size that can be configured", async () => {
  clock = new SimulatedClock();
  const storage = {
    disk: new SimulatedDisk({ random: seededRandom(1) }),
    folder: "broker",
    onFatal: () => undefined,
  };
  broker = await openTestBroker({ clock, storage, limits: { packetBytesMax: 2 ** 22 } });
  const client = await join("plug", {});
  client.publish("t", Buffer.alloc(2 ** 22 - 10), { qos: 1, retain: true });
  expect(await client.next("puback")).toMatchObject({ cmd: "puback" });
});

test("a session is over when its time is, also while no gateway runs", async () => {
  await first();
  const stored = { protocolVersion: 5, clean: false, properties: { sessionExpiryInterval: 100 } } as const;
  await (await join("s", stored)).leave();
  await broker.close();
  await clock.advance(60_000);
  await start();
  const again = await join("s", stored);
  expect(await again.next("connack")).toMatchObject({ sessionPresent: true });
  await again.leave();
  await broker.close();
  await clock.advance(110_000);
  await start();
  expect(await (await join("s", stored)).next("connack")).toMatchObject({ sessionPresent: false });
});

test("the log is written anew when it has grown, and loses nothing by that", async () => {
  await first();
  const app = await join("app");
  await app.subscribe("q", { qos: 1 });
  await app.leave();
  const plug = await join("plug");
  plug.publish("q", "waits", { qos: 1 });
  plug.publish("kept", "once", { qos: 1, retain: true });
  const payload = Buffer.alloc(20_000, "x");
  for (let round = 0; round < 60; round += 1) {
    plug.publish("state", payload, { qos: 1, retain: true });
    await plug.next("puback");
  }
  // More than a megabyte was written.
  expect(disk.usedBytes).toBeLessThan(600_000);
  await crash("kill");
  const late = await join("late");
  await late.subscribe("kept");
  expect(await late.heard()).toEqual(["once"]);
  const back = await join("app");
  await back.next("connack");
  await clock.advance(GREETING_MS);
  expect(await back.heard()).toEqual(["waits"]);
});

/**
 * Both ends keep their half of each flow, as section 4.4 wants it, whatever happens to the broker and to
 * their connections.
 */
async function exactlyOnce(random: SeededRandom, count: number): Promise<string[]> {
  const heard: string[] = [];
  const received = new Set<number>();
  let [sent, isReleased] = [0, false];
  let [sender, receiver] = [await join("sender"), await join("receiver")];
  await receiver.subscribe("m", { qos: 2 });
  const send = (dup: boolean): void => {
    const messageId = (sent % 3) + 1;
    if (isReleased) sender.send({ cmd: "pubrel", messageId });
    else sender.publish("m", `${sent}`, { qos: 2, messageId, dup });
  };
  const take = (): void => {
    for (const { cmd, messageId, payload } of receiver.packets.splice(0)) {
      const id = messageId as number;
      if (cmd === "publish") {
        if (!received.has(id)) heard.push(`${payload}`);
        received.add(id);
        receiver.send({ cmd: "pubrec", messageId: id });
      } else if (cmd === "pubrel") {
        received.delete(id);
        receiver.send({ cmd: "pubcomp", messageId: id });
      }
    }
  };
  const answered = (): void => {
    for (const { cmd } of sender.packets.splice(0)) {
      if (cmd === "pubrec" && !isReleased) isReleased = true;
      else if (cmd === "pubcomp" && isReleased) [sent, isReleased] = [sent + 1, false];
      else continue;
      if (sent < count) send(false);
    }
  };
  send(false);
  for (let quiet = 0; quiet < 8;) {
    const before = `${sent} ${isReleased} ${heard.length} ${received.size}`;
    const dice = random.unit();
    if (sent < count && dice < 0.1) {
      await crash(random.unit() < 0.5 ? "kill" : "powerCut");
      [sender, receiver] = [await join("sender"), await join("receiver")];
      send(true);
    } else if (sent < count && dice < 0.2) {
      await receiver.cut();
      receiver = await join("receiver");
    } else await clock.advance(GREETING_MS);
    answered();
    take();
    if (sent === count) await receiver.settled();
    quiet =
      sent === count && before === `${sent} ${isReleased} ${heard.length} ${received.size}` ? quiet + 1 : 0;
  }
  return heard;
}

test.each(seedsByTier({ short: 6, hunt: 300 }))(
  "QoS 2 comes exactly once through crashes, seed %i",
  async (seed) => {
    await first(seed);
    const heard = await exactlyOnce(seededRandom(seed), 15);
    expect(heard).toEqual([...Array(15).keys()].map(String));
  },
);
