/** The limits that keep one sender from stopping the others. */
import * as fc from "fast-check";
import mqttPacket, { type IPublishPacket } from "mqtt-packet";
import { expect, onTestFinished, test } from "vitest";
import { entityConfigs } from "../../../host/gateway/devices/plain/discovery/configs.ts";
import { KeptMessages, keptMessagesAllowance } from "../../../host/gateway/devices/plain/kept-messages.ts";
import { readPayload } from "../../../host/gateway/devices/plain/payload.ts";
import { guardedBroker } from "../../../host/io/boundary.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { PacketCutter } from "../../../host/io/mqtt/packet-limit.ts";
import { Connection } from "../../../host/io/mqtt/raw-connection.ts";
import { isBoundedCbor } from "../../../host/io/outside-cbor.ts";
import { cbor } from "../../support/fuzz/messages.ts";
import { obedientBroker, times } from "../../support/fuzz/servers.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";
import { until } from "../../support/until.ts";

const publish = (payload: Buffer) =>
  mqttPacket.generate({ cmd: "publish", topic: "t", payload, qos: 0, dup: false, retain: false });

test("a handler that throws fails one message, and the report names its sender", async () => {
  const broker = await openTestBroker();
  onTestFinished(() => broker.close());
  const reports: string[] = [];
  const guarded = guardedBroker(broker, {
    report: (code, { message }) => reports.push(`${code} ${message}`),
  });
  await guarded.subscribe("now", ({ payload }) => JSON.parse(String(payload)));
  await guarded.subscribe("later", async ({ payload }) => JSON.parse(String(payload)));
  const client = await RawClient.join(broker.port, { clientId: "plug", protocolVersion: 5 });
  client.publish("later", "{");
  for (const payload of ["{", "{}"]) client.publish("now", payload, { qos: 1 });
  expect([await client.next("puback"), await client.next("puback")]).toMatchObject([
    { reasonCode: 0x97 },
    { reasonCode: 0 },
  ]);
  expect(reports.sort()).toEqual(
    ["later", "now"].map((topic) =>
      expect.stringContaining(
        `INTERNAL A message from client "plug" (plug at 127.0.0.1) on "${topic}" failed`,
      ),
    ),
  );
});

test("a client with slow messages takes turns with the others, and loses none when it leaves", async () => {
  let nowMs = 0;
  const broker = await openTestBroker({ clock: { ...systemClock(), monotonicMs: () => nowMs } });
  onTestFinished(() => broker.close());
  const [slow, other] = [
    await RawClient.join(broker.port, { clientId: "slow", keepalive: 0 }),
    await RawClient.join(broker.port, { clientId: "other", keepalive: 0 }),
  ];
  await Promise.all([slow.settled(), other.settled()]);
  const heard: string[] = [];
  await broker.subscribe("t", ({ payload }) => {
    nowMs += 60;
    if (heard.push(String(payload)) === 1) other.publish("t", "other");
  });
  slow.write(Buffer.concat(times(200, (at) => publish(Buffer.from(`${at}`)))));
  await slow.leave();
  await until("all messages", () => heard.length === 201);
  expect(heard.filter((one) => one !== "other")).toEqual(times(200, String));
  expect(heard.at(-1)).toBe("199");
});

test("a publish is cut to the limit wherever the stream is split, and the others stay whole", () => {
  const payloads = fc.array(fc.uint8Array({ maxLength: 400, size: "max" }));
  fc.assert(
    fc.property(payloads, fc.integer({ min: 1, max: 700 }), (all, step) => {
      const [bytes, cutter, parser] = [
        Buffer.concat(all.map((one) => publish(Buffer.from(one)))),
        new PacketCutter(203),
        mqttPacket.parser(),
      ];
      const read: unknown[] = [];
      parser.on("packet", (packet) => read.push((packet as IPublishPacket).payload));
      for (let at = 0; at < bytes.length; at += step)
        parser.parse(cutter.take(bytes.subarray(at, at + step)));
      expect(read).toEqual(all.map((one) => Buffer.from(one.subarray(0, 200))));
    }),
  );
});

test("an uplink with MQTT 3.1.1 keeps about 1 MiB of a huge packet, and stays connected", async () => {
  const broker = await obedientBroker();
  const connection = new Connection({ url: broker.url }, { protocolVersion: 4 });
  onTestFinished(() => connection.end());
  const mebibytes: number[] = [];
  connection.onMessage = (_, payload) => mebibytes.push(Math.round(payload.length / 2 ** 20));
  await connection.subscribe(["t"], 1);
  await broker.deliver([20e6, 5].map((length) => ["t", Buffer.alloc(length)]));
  expect(mebibytes).toEqual([1, 0]);
});

test.each([
  ["CBOR that contains itself", Buffer.from("d81c82d81d00d81d00", "hex")],
  ["a huge integer in CBOR", Buffer.from(`c2591000${"ff".repeat(0x1000)}`, "hex")],
  ["a long key above other values", Buffer.from(JSON.stringify({ ["k".repeat(600)]: [1, 2] }))],
  ["deep JSON", Buffer.from("[".repeat(100) + "]".repeat(100))],
])("%s is refused", (_, payload) => expect(readPayload(payload)).toBeUndefined());

test("ordinary CBOR passes the check, and its beginning does not", () => {
  fc.assert(
    fc.property(fc.anything({ withDate: true, withBigInt: true, withMap: true, maxDepth: 4 }), (value) => {
      const bytes = cbor.encode(value);
      expect([isBoundedCbor(bytes), isBoundedCbor(bytes.subarray(0, -1))]).toEqual([true, false]);
    }),
  );
  expect(readPayload(Buffer.from("bf61619f0102ffff", "hex"))).toEqual({ a: [1, 2] });
});

test("what a discovery message's components inherit counts towards its size", () => {
  const cmps = Object.fromEntries(times(500, (at) => [at, { p: "sensor", stat_t: "~" }]));
  expect(entityConfigs("device", { cmps, "~": "a".repeat(100) })).toHaveLength(500);
  expect(entityConfigs("device", { cmps, "~": "a".repeat(10_000) })).toBeUndefined();
});

test("devices keep large messages only within one allowance, which a small message gives back", () => {
  const allowance = keptMessagesAllowance();
  const keeps = (kept: KeptMessages, bytes: number): boolean => {
    kept.add({ topic: "t", payload: new Uint8Array(bytes) } as never);
    return kept.newestFirst.length > 0;
  };
  const [first, second] = [new KeptMessages(allowance), new KeptMessages(allowance)];
  expect([
    keeps(first, 17e6),
    keeps(second, 17e6),
    keeps(second, 9),
    keeps(first, 9),
    keeps(second, 17e6),
  ]).toEqual([true, false, true, true, true]);
});
