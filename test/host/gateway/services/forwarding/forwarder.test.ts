/** The forwarder and its journal on simulated seams: what is sent, what waits, what survives. */

import { describe, expect, test } from "vitest";
import { histogram, histogramFromBytes } from "../../../../../host/exports/stats.ts";
import type { GatewayOptions } from "../../../../../host/gateway/assembly/options.ts";
import { ASIDE_MAX } from "../../../../../host/gateway/services/forwarding/forwarder.ts";
import { NOTICE_MS } from "../../../../../host/gateway/services/forwarding/forwarder-alerts.ts";
import type { ExactlyOnceLink, Instead, PacketRefusal, PacketStore } from "../../../../../host/io/seams.ts";
import { encodeMessage } from "../../../../../protocols/message.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";

/** The other broker takes what is written; flows are completed when the test says so. */
class FakeLink implements ExactlyOnceLink {
  readonly #store: PacketStore;
  #listener: (up: boolean) => void = () => {};
  #nextId = 1;
  readonly sent: { topic: string; body: Record<string, unknown>; offset: number; id: number }[] = [];
  automatic = true;

  constructor(store: PacketStore) {
    this.#store = store;
  }
  publish(topic: string, payload: Uint8Array, offset: number): void {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#store.put({ state: "publish", messageId: id, topic, payload }, offset, (error) => {
      if (error !== undefined) return;
      this.sent.push({ topic, body: JSON.parse(new TextDecoder().decode(payload)), offset, id });
      if (this.automatic) this.complete(id);
    });
  }
  complete(id: number): void {
    this.#store.put({ state: "pubrel", messageId: id, topic: "", payload: new Uint8Array(0) }, -1, () =>
      this.#store.remove(id),
    );
  }
  refuse(id: number, refusal: PacketRefusal): Instead {
    return this.#store.refuse(id, refusal);
  }
  setUp(up: boolean): void {
    this.#listener(up);
  }
  onState(listener: (up: boolean) => void): () => void {
    this.#listener = listener;
    return () => {};
  }
  async close(): Promise<void> {}
}

async function started(inFlightMax = 64, topicPrefix = "", options: Partial<GatewayOptions> = {}) {
  const world = new GatewayWorld();
  const links: FakeLink[] = [];
  const forwarder = {
    target: "mqtt://elsewhere",
    topicPrefix,
    inFlightMax,
    link: (store: PacketStore) => {
      const link = new FakeLink(store);
      links.push(link);
      return link;
    },
  };
  await world.open({ forwarder, ...options });
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(20);
  return { world, device, links, forwarder, link: () => links.at(-1) as FakeLink };
}

describe("forwarder", () => {
  test("every kind of stored message goes out once, in order", async () => {
    const { world, device, link } = await started();
    link().setUp(true);
    device.telemetry([1, 2]);
    device.event("opened", true);
    device.log("text");
    device.error(214);
    await world.clock.advance(100);
    device.raw({ kind: "drop", boot: 1, seq: 9, uptimeUs: 0, from: 5, readings: 4 });
    await world.clock.advance(100);
    expect(link().sent.map(({ body }) => body.type)).toEqual(["telemetry", "event", "log", "error", "drop"]);
    expect(link().sent[0]).toMatchObject({
      topic: "tardi/lab/pot/telemetry",
      body: {
        device: "pot",
        boot: 1,
        seq: 1,
        readings: [{ metric: "temperature", unit: "Cel", value: 1 }, {}],
      },
    });
    // What several devices did can be put in order where it arrives.
    const stamps = link()
      .sent.slice(1, 4)
      .map(({ body }) => [body.hlcFrom, BigInt(body.hlc as string)]);
    expect(stamps.map(([from]) => from)).toEqual(["device", "device", "device"]);
    expect(stamps[1]?.[1]).toBeGreaterThan(stamps[0]?.[1] as never);
    const { forwarder } = world.gateway.info();
    expect(forwarder).toMatchObject({ connected: true, forwarded: 5, target: "mqtt://elsewhere" });
    expect(world.gateway.health().checks.map((check) => check.name)).toContain("forwarder");
  });

  test("a histogram goes on as it came, for others to merge", async () => {
    const { world, device, link } = await started();
    link().setUp(true);
    using measured = histogram({ bits: 3 });
    for (const value of [90, 100, 4000]) measured.record(value);
    device.histogram(0, measured.toBytes());
    await world.clock.advance(100);
    const [sent] = link().sent;
    expect(sent?.body).toMatchObject({
      type: "telemetry",
      seq: 1,
      readings: [],
      histogram: { metric: "temperature" },
    });
    const { bytes } = (sent as NonNullable<typeof sent>).body.histogram as { readonly bytes: string };
    using loaded = histogramFromBytes(Buffer.from(bytes, "hex"));
    expect([loaded.total, loaded.max, loaded.mean]).toEqual([3, 4000, measured.mean]);
  });

  test("a message of a later version goes on as it came", async () => {
    const { world, link } = await started();
    link().setUp(true);
    const known = encodeMessage({ kind: "event", boot: 1, seq: 1, uptimeUs: 5, name: "x", severity: 0 });
    // The kind's number is the third byte.
    const later = Uint8Array.from(known).fill(15, 2, 3);
    world.broker.connect({ clientId: "pot" }).publish("tardi/lab/pot/up", later, { qos: 1 });
    await world.clock.advance(100);
    const { type, seq, kind, cbor } = link().sent[0]?.body ?? {};
    expect([type, seq, kind]).toEqual(["later", 1, 15]);
    expect(Buffer.from(String(cbor), "hex")).toEqual(Buffer.from(later));
  });

  test("the prefix is put before each topic", async () => {
    const { world, device, link } = await started(64, "north/");
    link().setUp(true);
    device.telemetry([1]);
    await world.clock.advance(100);
    expect(link().sent.map(({ topic }) => topic)).toEqual(["north/tardi/lab/pot/telemetry"]);
  });

  test("what is refused for its size goes in pieces, whole again at the other end", async () => {
    const { world, device, link } = await started();
    link().automatic = false;
    link().setUp(true);
    const values = Array.from({ length: 20 }, (_, at) => at);
    device.telemetry(values);
    device.event("opened", true);
    await world.clock.advance(100);
    const [telemetry, event] = link().sent;
    const size = { payloadBytesMax: 500, isKnown: true };
    const pieces = link().refuse(telemetry?.id ?? 0, { why: "packet too large", size });
    if (typeof pieces === "string") throw new Error(`It is to be ${pieces}.`);
    expect(pieces.map(({ length }) => length <= 500)).toEqual(pieces.map(() => true));
    const read = pieces.map((piece) => JSON.parse(new TextDecoder().decode(piece)));
    expect(read.flatMap(({ readings }) => readings)).toEqual(telemetry?.body.readings);
    expect(read.map(({ part }) => part.first)).toEqual(
      read.map((_, at) => read.slice(0, at).reduce((sum, { readings }) => sum + readings.length, 0)),
    );
    // An event has no pieces, and a limit that takes nothing has no use for them.
    expect(link().refuse(event?.id ?? 0, { why: "packet too large", size })).toBe("aside");
    const tiny = { payloadBytesMax: 50, isKnown: true };
    expect(link().refuse(telemetry?.id ?? 0, { why: "packet too large", size: tiny })).toBe("aside");
  });

  test("what is refused is set aside, told, and makes room; if all is refused, all waits", async () => {
    const { world, device, link } = await started(4);
    link().automatic = false;
    link().setUp(true);
    const refuseAll = async (): Promise<Instead[]> => {
      const before = link().sent.length;
      device.event("opened", "y".repeat(40));
      await world.clock.advance(50);
      return link()
        .sent.slice(before)
        .map(({ id }) => link().refuse(id, { why: "not authorized" }));
    };
    expect(await refuseAll()).toEqual(["aside"]);
    expect(world.gateway.alerts()).toMatchObject([
      {
        code: "FORWARD_BLOCKED",
        message: expect.stringMatching(/tardi\/lab\/pot\/telemetry: not authorized/),
      },
    ]);
    let last: Instead[] = [];
    for (let at = 0; at < ASIDE_MAX.count && last[0] !== "wait"; at += 1) last = await refuseAll();
    expect(last).toEqual(["wait"]);
    // One is taken, so the others may be given up for newer ones.
    link().complete(link().sent.at(-1)?.id ?? 0);
    await world.clock.advance(20);
    expect(await refuseAll()).toEqual(["aside"]);
    expect(world.meter.counts.get("tardigrade_forward_given_up_total")).toBe(1);
    expect(world.gateway.info().forwarder?.forwarded).toBe(1);
  });

  test("in flight is bounded; what waits stays in the log, and that is told", async () => {
    const { world, device, link } = await started(4);
    link().automatic = false;
    link().setUp(true);
    for (let at = 0; at < 10; at += 1) device.telemetry([at]);
    await world.clock.advance(100);
    expect(link().sent).toHaveLength(4);
    expect(world.gateway.info().forwarder?.backlogBytes).toBeGreaterThan(0);
    await world.clock.advance(20_000);
    expect(world.gateway.alerts()).toMatchObject([{ code: "FORWARD_BLOCKED" }]);
    expect(world.gateway.health().state).toBe("degraded");
    link().automatic = true;
    for (const { id } of [...link().sent]) link().complete(id);
    await world.clock.advance(200);
    expect(link().sent.map(({ body }) => body.seq)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(world.gateway.alerts()[0]?.clearedMs).toBeDefined();
  });

  test("after a power cut it goes on behind what became a packet", async () => {
    const { world, device, link, forwarder } = await started();
    link().automatic = false;
    link().setUp(true);
    for (let at = 0; at < 5; at += 1) device.telemetry([at]);
    await world.clock.advance(100);
    expect(link().sent).toHaveLength(5);
    await world.crash("power", { forwarder });
    link().setUp(true);
    device.telemetry([9]);
    await world.clock.advance(100);
    expect(link().sent.map(({ body }) => body.seq)).toEqual([6]);
  });

  test("without a link nothing is lost: the log waits", async () => {
    const { world, device, link, forwarder } = await started();
    for (let at = 0; at < 5; at += 1) device.telemetry([at]);
    await world.clock.advance(100);
    expect(link().sent).toEqual([]);
    await world.crash("power", { forwarder });
    link().setUp(true);
    await world.clock.advance(100);
    expect(link().sent).toHaveLength(5);
  });

  test("one that is away for longer than the log is kept bounds the disk, misses that and says so", async () => {
    const { world, device, link } = await started(64, "", { limits: { logBytesMax: 20_000 } });
    for (let at = 0; at < 3000; at += 1) {
      device.telemetry([at]);
      if (at % 20 === 0) await world.clock.advance(20);
    }
    await world.clock.advance(30_000);
    const { startOffset, syncedOffset } = world.gateway.info().log;
    expect(syncedOffset - startOffset).toBeLessThan(160_000);
    link().setUp(true);
    await world.clock.advance(5000);
    const sent = link().sent.map(({ body }) => body.seq as number);
    expect(sent.at(-1)).toBe(3000);
    expect(sent).toEqual(Array.from({ length: sent.length }, (_, at) => 3001 - sent.length + at));
    expect(world.gateway.alerts().find(({ id }) => id === "forward missed")).toMatchObject({
      message: expect.stringContaining("Raise store.retentionMb"),
    });
    await world.clock.advance(NOTICE_MS / 2);
    expect(world.gateway.errorMonitor.isRaised("forward missed")).toBe(true);
    await world.clock.advance(NOTICE_MS);
    expect(world.gateway.errorMonitor.isRaised("forward missed")).toBe(false);
  });

  test("with a damaged journal it sends everything again, says so, and keeps what was there", async () => {
    const { world, device, link, forwarder } = await started();
    link().setUp(true);
    for (let at = 0; at < 5; at += 1) device.telemetry([at]);
    await world.clock.advance(100);
    await world.settle(world.gateway.close());
    world.disk.corrupt("forwarder/journal", 1);
    await world.open({ forwarder });
    link().setUp(true);
    await world.clock.advance(100);
    expect(link().sent.map(({ body }) => body.seq)).toEqual([1, 2, 3, 4, 5]);
    expect(world.gateway.alerts().find(({ id }) => id === "forward forgotten")).toMatchObject({
      message: expect.stringContaining("will arrive twice"),
    });
    expect(await world.disk.list("forwarder")).toContain("journal.set-aside");
  });
});
