/**
 * The broker's reading and writing of packets beside mqtt-packet's, cut in every way, and what becomes of
 * bytes that are none.
 */
import * as fc from "fast-check";
import mqttPacket, { type Packet } from "mqtt-packet";
import { describe, expect, test } from "vitest";
import { ByteReader } from "../../../host/broker/byte-reader.ts";
import { FilterIndex } from "../../../host/broker/filter-index.ts";
import { Framer } from "../../../host/broker/framer.ts";
import {
  type Publish,
  readConnect,
  readPublish,
  readSubscribe,
  TYPE,
  topicOf,
} from "../../../host/broker/packets.ts";
import { ProtocolError } from "../../../host/broker/protocol-error.ts";
import { RetainedTree } from "../../../host/broker/retained-tree.ts";
import { topicMatches } from "../../../protocols/topic-filter.ts";

const reader = new ByteReader();
const versions = [4, 5] as const;

function parsed(bytes: Buffer, version: 4 | 5, chunkBytes = bytes.length): unknown[] {
  const packets: unknown[] = [];
  const framer = new Framer(10_000, {
    onPacket: (first, chunk, at, end) => {
      reader.reset(chunk, at, end);
      const type = first >> 4;
      if (type === TYPE.connect) packets.push(readConnect(reader));
      else if (type === TYPE.publish)
        packets.push(copied(readPublish(reader, first & 0xf, { version, nameOf: topicOf })));
      else if (type === TYPE.subscribe) packets.push(readSubscribe(reader, version));
      else packets.push(type);
    },
  });
  for (let at = 0; at < bytes.length; at += chunkBytes) framer.feed(bytes.subarray(at, at + chunkBytes));
  return packets;
}
const copied = (packet: Publish): unknown => ({ ...packet, payload: Buffer.from(packet.payload) });

describe.each(versions)("MQTT version %i", (version) => {
  const packets: Packet[] = [
    {
      ...{
        cmd: "connect",
        protocolId: "MQTT",
        protocolVersion: version,
        clean: false,
        clientId: "Küche",
        keepalive: 60,
      },
      ...{ username: "user", password: Buffer.from("secret") },
      will: { topic: "a/lwt", payload: Buffer.from("gone"), qos: 1, retain: true },
    },
    {
      cmd: "publish",
      topic: "a/b",
      payload: "x".repeat(300),
      qos: 2,
      messageId: 700,
      dup: true,
      retain: true,
    },
    { cmd: "publish", topic: "a/ö", payload: "", qos: 0, dup: false, retain: false },
    {
      cmd: "subscribe",
      messageId: 9,
      subscriptions: [
        { topic: "a/#", qos: 1 },
        { topic: "+/b", qos: 2 },
      ],
    },
    { cmd: "pingreq" },
  ];
  const bytes = Buffer.concat(
    packets.map((packet) => mqttPacket.generate(packet, { protocolVersion: version })),
  );

  test("reads what mqtt-packet writes, however it is cut", () => {
    const whole = parsed(bytes, version);
    expect(whole).toMatchObject([
      {
        ...{
          version,
          clientId: "Küche",
          isClean: false,
          keepAliveS: 60,
          username: "user",
          password: "secret",
        },
        will: { topic: "a/lwt", payload: Buffer.from("gone"), qos: 1, retain: true, delayS: 0 },
      },
      {
        topic: "a/b",
        payload: Buffer.alloc(300, "x"),
        qos: 2,
        messageId: 700,
        isRepeated: true,
        retain: true,
      },
      { topic: "a/ö", payload: Buffer.alloc(0), qos: 0, messageId: 0, isRepeated: false, retain: false },
      {
        messageId: 9,
        requests: [
          { filter: "a/#", qos: 1 },
          { filter: "+/b", qos: 2 },
        ],
      },
      TYPE.pingreq,
    ]);
    for (const chunkBytes of [1, 2, 3, 5, 7, 64, 301])
      expect(parsed(bytes, version, chunkBytes)).toEqual(whole);
  });

  test("any bytes are packets or a fault", () => {
    const change = fc.record({ at: fc.nat(bytes.length - 1), byte: fc.nat(255) });
    fc.assert(
      fc.property(
        fc.array(change, { minLength: 1, maxLength: 4 }),
        fc.integer({ min: 1, max: 400 }),
        (changes, cut) => {
          const wrong = Buffer.from(bytes);
          for (const { at, byte } of changes) wrong[at] = byte;
          try {
            parsed(wrong, version, cut);
          } catch (error) {
            expect(error).toBeInstanceOf(ProtocolError);
          }
        },
      ),
      { numRuns: 2000 },
    );
  });
});

test("a packet that is too large is refused before it has come", () => {
  const framer = new Framer(100, { onPacket: () => expect.unreachable() });
  expect(() => framer.feed(Buffer.from([0x30, 100]))).toThrow(ProtocolError);
  expect(() =>
    new Framer(100, { onPacket: () => undefined }).feed(Buffer.from([0x30, 255, 255, 255, 255])),
  ).toThrow("four bytes");
});

describe("filters and topics", () => {
  const level = fc.constantFrom("a", "b", "", "$x");
  const topic = fc.array(level, { minLength: 1, maxLength: 4 }).map((levels) => levels.join("/"));
  const filter = fc
    .tuple(fc.array(fc.oneof(level, fc.constant("+")), { minLength: 1, maxLength: 4 }), fc.boolean())
    .map(([levels, isOpen]) => [...levels, ...(isOpen ? ["#"] : [])].join("/"));
  const matches = (one: string, other: string): boolean => topicMatches(one, other);

  test("an index finds what each filter alone finds, after some were taken out again", () => {
    fc.assert(
      fc.property(
        fc.array(filter, { maxLength: 12 }),
        fc.array(topic, { minLength: 1 }),
        (filters, topics) => {
          const index = new FilterIndex<number, readonly number[]>((_topic, found) => found);
          for (const [at, text] of filters.entries()) index.add(text, at);
          const left = filters.map((text, at) => ({ text, at })).filter(({ at }) => at % 3 !== 0);
          for (const [at, text] of filters.entries()) if (at % 3 === 0) index.delete(text, at);
          for (const name of topics) {
            const wanted = left.filter(({ text }) => matches(text, name)).map(({ at }) => at);
            expect([...index.match(name)].sort((a, b) => a - b)).toEqual(wanted);
          }
        },
      ),
    );
  });

  test("a filter finds the retained topics that match, after some were removed", () => {
    fc.assert(
      fc.property(
        fc.uniqueArray(topic, { maxLength: 20 }),
        fc.array(filter, { minLength: 1 }),
        (topics, filters) => {
          const tree = new RetainedTree<string>();
          for (const name of topics) tree.set(name, name);
          const left = topics.filter((_, at) => at % 3 !== 0);
          for (const [at, name] of topics.entries()) if (at % 3 === 0) tree.delete(name);
          for (const text of filters)
            expect(tree.match(text).sort()).toEqual(left.filter((name) => matches(text, name)).sort());
        },
      ),
    );
  });
});
