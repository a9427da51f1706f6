/** The forwarder and its journal on simulated seams: what is sent, what waits, what survives. */

import { describe, expect, test } from "vitest";
import { histogram, histogramFromBytes } from "../../../../../host/exports/stats.ts";
import { encodeMessage } from "../../../../../protocols/message.ts";
import { started } from "./fake-link.ts";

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
