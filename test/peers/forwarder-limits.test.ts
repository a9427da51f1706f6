// @needs mosquitto
/**
 * The forwarder and the limits of a real mosquitto: whatever they are, what can arrive does, once, and
 * nothing else is counted.
 */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { SimulatedDisk } from "../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { type Mosquitto, startMosquitto } from "../support/mqtt/brokers.ts";
import { isOldConnect, openTcpProxy } from "../support/tcp-proxy.ts";
import { until } from "../support/until.ts";
import { writeFirstJournal } from "../support/uplink/first-journal.ts";
import { FilledLog, type Forwarding, Subscriber, startForwarding } from "../support/uplink/forwarding.ts";

const open: { close(): Promise<unknown> }[] = [];
let filled: FilledLog;

beforeEach(async () => {
  filled = await FilledLog.open();
  open.push(filled.log);
});
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one.close();
});

async function broker(options: Parameters<typeof startMosquitto>[0]): Promise<Mosquitto> {
  const started = await startMosquitto(options);
  open.push(started);
  return started;
}

async function subscriber(...how: Parameters<typeof Subscriber.open>): Promise<Subscriber> {
  const opened = await Subscriber.open(...how);
  open.push(opened);
  return opened;
}

async function forwarding(...how: Parameters<typeof startForwarding>): Promise<Forwarding> {
  const started = await startForwarding(...how);
  open.push(started.forwarder);
  return started;
}

const forwarded = ({ forwarder }: Forwarding): number => forwarder.info().forwarded;
const alerts = ({ monitor }: Forwarding): string[] =>
  monitor
    .alerts()
    .filter(({ clearedMs }) => clearedMs === undefined)
    .map(({ message }) => message);

describe("all arrives, once, with", () => {
  test.each([
    ["mosquitto's own defaults", { max_inflight_messages: undefined, max_queued_messages: undefined }],
    ["one packet in flight", { max_inflight_messages: "1" }],
    ["few bytes in flight", { max_inflight_bytes: "500", max_queued_messages: undefined }],
    ["few bytes in flight, and an end of the connection at each refusal", { max_inflight_bytes: "500" }],
    ["QoS 1 at most", { max_qos: "1" }],
  ])("%s", async (_name, settings) => {
    const { port } = await broker({ settings });
    const counter = await subscriber(port);
    await filled.add(200);
    const running = await forwarding(port, filled);
    await until("all is counted", () => forwarded(running) === 200);
    await until("all is there", () => counter.counts.size === 200);
    expect(counter.repeated).toEqual([]);
    expect(running.forwarder.outstandingCount).toBe(0);
    expect(alerts(running)).toEqual([]);
  });
});

describe("what is too large", () => {
  test.each([
    ["by what the broker says when it takes the connection", { max_packet_size: "1000" }],
    ["by its answer", { message_size_limit: "950", max_queued_messages: "100" }],
    ["by its answer and an end of the connection", { message_size_limit: "950" }],
  ])("goes in pieces, %s", async (_name, settings) => {
    const { port } = await broker({ settings });
    const counter = await subscriber(port);
    await filled.add(20);
    await filled.add(3, { readings: 30 });
    await filled.add(20);
    const running = await forwarding(port, filled);
    await until("all is there", () => counter.counts.size === 40 + 3 * 30);
    await until("all is counted", () => forwarded(running) === 43);
    expect(counter.repeated).toEqual([]);
    const sizes = [21, 22, 23].flatMap((seq) => counter.pieces.get(seq) ?? []);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(950);
    expect(alerts(running)).toEqual([]);
  });

  test("goes in pieces to a broker that knows MQTT 3.1.1 alone, and ends the connection at it", async () => {
    const { port } = await broker({ settings: { max_packet_size: "1000", max_inflight_messages: "20" } });
    const counter = await subscriber(port);
    const old = await openTcpProxy(port, (first) => isOldConnect(first) || Uint8Array.of(0x20, 2, 0, 1));
    open.push({ close: () => old.end() });
    await filled.add(100);
    await filled.add(3, { readings: 30 });
    await filled.add(100);
    const running = await forwarding(old.port, filled);
    await until("all is counted", () => forwarded(running) === 203);
    await until("all is there", () => counter.counts.size === 200 + 3 * 30);
    expect(counter.repeated).toEqual([]);
  });

  test("and all that was in flight under another client id, holds up nothing", async () => {
    const { port } = await broker({ settings: { max_packet_size: "1000" } });
    const counter = await subscriber(port);
    const old = await openTcpProxy(port, (first) => isOldConnect(first) || Uint8Array.of(0x20, 2, 0, 1));
    open.push({ close: () => old.end() });
    await filled.add(50);
    const disk = new SimulatedDisk({ random: seededRandom(5) });
    const event = JSON.stringify({ type: "event", value: "x".repeat(2000) });
    await writeFirstJournal(disk.mount(), [{ messageId: 9, state: "lost", payload: event }], -1);
    const running = await forwarding(old.port, filled, { disk });
    await until("the others are there", () => counter.counts.size === 50);
    await until("it is set aside", () => running.forwarder.outstandingCount === 0);
    expect(forwarded(running)).toBe(50);
    expect(alerts(running)).toEqual([
      expect.stringMatching(/the broker closes the connection when it gets this message/),
    ]);
  });

  test("is set aside when it has no pieces, told, and sent when the limit is gone", async () => {
    const { port, restart } = await broker({ settings: { max_packet_size: "100", persistence: "true" } });
    const counter = await subscriber(port, { clean: false });
    await filled.add(3);
    const running = await forwarding(port, filled);
    await until("all is refused", () => running.meter.counts.get("tardigrade_forward_refused_total") === 3);
    expect([forwarded(running), running.forwarder.outstandingCount]).toEqual([0, 0]);
    expect(alerts(running)).toEqual([
      expect.stringMatching(/packet too large.*the limit is 100.*raise that broker's size limit/),
    ]);
    await restart({ persistence: "true" });
    await until("all is there", () => counter.counts.size === 3);
    await until("all is counted", () => forwarded(running) === 3);
    expect(alerts(running)).toEqual([]);
  });
});

describe("a topic that the broker refuses", () => {
  test("holds up nothing else, and is delivered once it is allowed", async () => {
    const rights = (devices: readonly string[]): string =>
      ["topic read #", ...devices.map((device) => `topic write tardi/lab/${device}/telemetry`), ""].join(
        "\n",
      );
    const { port, reload } = await broker({
      acl: rights(["pot"]),
      settings: { max_queued_messages: "100" },
    });
    const counter = await subscriber(port);
    await filled.add(100, { device: "can" });
    await filled.add(100);
    const proxy = await openTcpProxy(port);
    open.push({ close: () => proxy.end() });
    const running = await forwarding(proxy.port, filled);
    await until("the others are there", () => counter.counts.size === 100);
    await until("they are counted", () => forwarded(running) === 100);
    expect(running.meter.counts.get("tardigrade_forward_refused_total")).toBe(100);
    expect(alerts(running)).toEqual([expect.stringMatching(/tardi\/lab\/can\/telemetry: not authorized/)]);
    await reload({ acl: rights(["pot", "can"]) });
    // A signal is not answered; until it is heeded, a new connection is refused again.
    const retry = setInterval(() => proxy.cut(), 100);
    await until("all is there", () => counter.counts.size === 200);
    clearInterval(retry);
    await until("all is counted", () => forwarded(running) === 200);
    expect(counter.repeated).toEqual([]);
    expect(alerts(running)).toEqual([]);
  });
});

describe("a broker that restarts", () => {
  const ROUNDS = 3;
  const EACH = 150;

  /**
   * The forwarder comes back after the counter, who would miss what is sent before. The counter takes QoS 0,
   * because mosquitto 2.0.11 sends a subscriber again after a restart what it had received as a whole.
   */
  async function restarts(persistence: string): Promise<number> {
    const { port, restart } = await broker({ settings: { persistence, max_inflight_messages: "20" } });
    const counter = await subscriber(port, { qos: 0 });
    const proxy = await openTcpProxy(port);
    open.push({ close: () => proxy.end() });
    const running = await forwarding(proxy.port, filled);
    for (let round = 0; round < ROUNDS; round += 1) {
      await filled.add(EACH);
      running.forwarder.wake();
      await until("some are there", () => counter.counts.size > round * EACH + 20);
      proxy.hold();
      await restart();
      await until("the counter is back", () => counter.isReady);
      proxy.release();
    }
    await until("all is there", () => counter.counts.size === ROUNDS * EACH);
    await until("all is counted", () => forwarded(running) === ROUNDS * EACH);
    return counter.repeated.length;
  }

  test("with persistence: all arrives, once", async () => {
    expect(await restarts("true")).toBe(0);
  });

  test("without, it forgets what it had taken and not released: all arrives, some of it twice", async () => {
    expect(await restarts("false")).toBeLessThanOrEqual(ROUNDS * 20);
  });
});
