// @module-tag long
// @needs mosquitto
/**
 * Under which client id and in which version of MQTT the forwarder speaks to a real broker, and what comes of
 * it when that changes.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { loadConfig } from "../../host/config/load.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { runGateway } from "../../host/server/run-gateway.ts";
import { SimulatedDisk } from "../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { type Mosquitto, startMosquitto } from "../support/mqtt/brokers.ts";
import { isOldConnect, openTcpProxy } from "../support/tcp-proxy.ts";
import { byTier } from "../support/tier.ts";
import { until } from "../support/until.ts";
import { type BegunFlow, beginFlows, writeFirstJournal } from "../support/uplink/first-journal.ts";
import { FilledLog, type Forwarding, Subscriber, startForwarding } from "../support/uplink/forwarding.ts";

const open: { close(): Promise<unknown> }[] = [];
let broker: Mosquitto;
let counter: Subscriber;

beforeEach(async () => {
  broker = await startMosquitto({ settings: { max_inflight_messages: "20" } });
  counter = await Subscriber.open(broker.port);
  open.push(broker, counter);
});
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one.close();
});

async function log(messages: number, device: string): Promise<FilledLog> {
  const filled = await FilledLog.open();
  open.push(filled.log);
  await filled.add(messages, { device });
  return filled;
}

async function forwarding(...how: Parameters<typeof startForwarding>): Promise<Forwarding> {
  const started = await startForwarding(...how);
  open.push(started.forwarder);
  return started;
}

const forwarded = ({ forwarder }: Forwarding): number => forwarder.info().forwarded;

describe("two forwarders at one broker", () => {
  test("have ids of their own", async () => {
    const [a, b] = [await log(200, "a"), await log(200, "b")];
    const both = [
      await forwarding(broker.port, a, { random: seededRandom(3) }),
      await forwarding(broker.port, b, { random: seededRandom(4) }),
    ];
    await until("all is counted", () => both.every((one) => forwarded(one) === 200));
    await until("all is there", () => counter.counts.size === 400);
    expect(counter.repeated).toEqual([]);
    expect(both.map(({ monitor }) => monitor.alerts())).toEqual([[], []]);
  });

  test("with one id end each other's connection, say so, and lose nothing", async () => {
    const count = byTier({ short: 1000, hunt: 3000 });
    const [a, b] = [await log(count, "a"), await log(count, "b")];
    // The pause grows as the real one does. With a fixed one, a busy machine ends each connection too early.
    let pauseMs = 20;
    const shared = { clientId: "cloud", backoff: () => (pauseMs += 5) };
    const both = [
      await forwarding(broker.port, a, { ...shared, random: seededRandom(3) }),
      await forwarding(broker.port, b, { ...shared, random: seededRandom(4) }),
    ];
    // A busy machine spreads these seconds of the processor over a minute.
    await until("all is counted", () => both.every((one) => forwarded(one) === count), { limitMs: 90_000 });
    await until("all is there", () => counter.counts.size === 2 * count);
    expect(counter.repeated).toEqual([]);
    await until("both say so", () => both.every(({ monitor }) => monitor.alerts().length > 0));
    for (const { monitor } of both) {
      expect(monitor.alerts()[0]).toMatchObject({
        code: "FORWARD_BLOCKED",
        message: expect.stringMatching(/same client id, "cloud": .*Give each its own/),
      });
    }
  });
});

describe("a client id that changes", () => {
  test("has what was in flight completed under the old one", async () => {
    const filled = await log(500, "a");
    const disk = new SimulatedDisk({ random: seededRandom(5) });
    for (const clientId of ["first", "second", undefined, "third"]) {
      const before = counter.counts.size;
      const proxy = await openTcpProxy(broker.port);
      const how = { disk, ...(clientId === undefined ? {} : { clientId }) };
      const running = await startForwarding(proxy.port, filled, how);
      await until("some are there", () => counter.counts.size > before + 50);
      await proxy.end();
      await running.forwarder.close();
    }
    const last = await forwarding(broker.port, filled, { disk });
    await until("all is there", () => counter.counts.size === 500);
    await until("nothing is in flight", () => last.forwarder.outstandingCount === 0);
    expect(counter.repeated).toEqual([]);
  });
});

describe("a broker that takes certain client ids alone", () => {
  const NOT_AUTHORIZED = Uint8Array.of(0x20, 3, 0, 0x87, 0);

  test.each([
    ["the one that all gateways had", "tardigrade-forwarder"],
    ["not the one that was in use", "another"],
  ])("%s", async (_name, allowed) => {
    const filled = await log(300, "a");
    const disk = new SimulatedDisk({ random: seededRandom(5) });
    const first = await startForwarding(broker.port, filled, { disk });
    await until("some are there", () => counter.counts.size > 50);
    await first.forwarder.close();
    const names = (connect: Uint8Array): boolean =>
      Buffer.from(connect)
        .subarray(18)
        .includes(Buffer.from([allowed.length, ...Buffer.from(allowed)]));
    const strict = await openTcpProxy(broker.port, (connect) => names(connect) || NOT_AUTHORIZED);
    open.push({ close: () => strict.end() });
    const how = allowed === "another" ? { disk, clientId: allowed } : { disk };
    const last = await forwarding(strict.port, filled, how);
    await until("some more are there", () => counter.counts.size > 150);
    strict.cut();
    await until("all is there", () => counter.counts.size === 300);
    await until("nothing is in flight", () => last.forwarder.outstandingCount === 0);
  });
});

describe("folders of the first format, all with one client id", () => {
  /** Ids as the gateway chose them: in a row, from a random one. */
  const begun = (from: number, device: string): BegunFlow[] =>
    Array.from({ length: 12 }, (_, at) => ({
      messageId: from + at,
      state: (["lost", "received", "toRelease"] as const)[at % 3] ?? "lost",
      payload: JSON.stringify({ device, boot: 2, seq: at, readings: [0] }),
    }));

  test("go on exactly once where they were, then with ids of their own", async () => {
    const both: Forwarding[] = [];
    for (const [device, from] of [
      ["x", 100],
      ["y", 40_000],
    ] as const) {
      const flows = begun(from, device);
      const disk = new SimulatedDisk({ random: seededRandom(from) });
      await beginFlows(broker.port, "tardigrade-forwarder", flows);
      await writeFirstJournal(disk.mount(), flows, -1);
      both.push(await forwarding(broker.port, await log(100, device), { disk, random: seededRandom(from) }));
    }
    await until("all is there", () => counter.counts.size === 2 * (12 + 100));
    await until("nothing is in flight", () =>
      both.every(({ forwarder }) => forwarder.outstandingCount === 0),
    );
    expect(counter.repeated).toEqual([]);
    expect(both.map(({ monitor }) => monitor.alerts())).toEqual([[], []]);
  });
});

describe("a broker that knows MQTT 3.1.1 alone", () => {
  test.each([
    ["and says so", Uint8Array.of(0x20, 2, 0, 1)],
    ["and ends the connection in silence", false],
  ] as const)("%s", async (_name, refusal) => {
    const isOld: boolean[] = [];
    const old = await openTcpProxy(broker.port, (first) => {
      isOld.push(isOldConnect(first));
      return isOldConnect(first) || refusal;
    });
    open.push({ close: () => old.end() });
    const running = await forwarding(old.port, await log(300, "a"));
    await until("all is there", () => counter.counts.size === 300);
    await until("all is counted", () => forwarded(running) === 300);
    expect(counter.repeated).toEqual([]);
    expect(isOld.at(-1)).toBe(true);
    // It stays with what was found.
    old.cut();
    const before = isOld.length;
    await until("it is back", () => running.forwarder.info().connected && isOld.length > before);
    expect(isOld.slice(before)).toEqual([true]);
  });

  test("is not taken for one because it was away for a while behind a proxy", async () => {
    const isOld: boolean[] = [];
    const proxy = await openTcpProxy(broker.port, (first) => {
      isOld.push(isOldConnect(first));
      return isOld.length > 5;
    });
    open.push({ close: () => proxy.end() });
    const running = await forwarding(proxy.port, await log(300, "a"));
    await until("all is counted", () => forwarded(running) === 300);
    expect(isOld.at(-1)).toBe(false);
  });
});

test("a gateway's configuration gives the prefix, and a client id of its own", async () => {
  const folder = await mkdtemp(join(tmpdir(), "forward-"));
  open.unshift({ close: () => rm(folder, { recursive: true, force: true }) });
  const topics: string[] = [];
  counter.client.on("message", (topic) => topics.push(topic));
  const mqttPort = await freePort();
  const connects: string[] = [];
  const proxy = await openTcpProxy(broker.port, (connect) => {
    connects.push(Buffer.from(connect).toString("latin1"));
    return true;
  });
  open.push({ close: () => proxy.end() });
  const text = `
data: ${join(folder, "data")}
mqtt: { port: ${mqttPort} }
http: { port: 0 }
store: { segmentMb: 1, retentionMb: 16, state: memory }
log: { level: silent }
plain: { families: [esphome] }
forward: { url: "mqtt://127.0.0.1:${proxy.port}", topicPrefix: north/ }
`;
  open.push(await runGateway(loadConfig(text, "tardigrade.yaml")));
  const node = await connectAsync(`mqtt://127.0.0.1:${mqttPort}`);
  await node.publishAsync("tank/sensor/level/state", "1", { qos: 1 });
  await until("it is forwarded", () => topics.length > 0);
  await node.endAsync();
  expect(topics[0]).toBe("north/tardi/home/esphome-tank/telemetry");
  expect(connects[0]).toMatch(/tardigrade-forwarder-[0-9a-z]{12}$/);
});
