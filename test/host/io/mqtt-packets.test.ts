/**
 * Packets of a QoS 2 sender beside mqtt-packet's, and their answers in every way that a connection may cut
 * them.
 */
import mqttPacket from "mqtt-packet";
import { describe, expect, test } from "vitest";
import { type Ack, AckReader } from "../../../host/io/mqtt/acknowledgements.ts";
import { encodePublish, encodePubrel, publishBytes } from "../../../host/io/mqtt/publish-packets.ts";

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

describe.each([4, 5] as const)("MQTT of level %i", (version) => {
  test.each([0, 1, 100, 127, 128, 16_300, 16_400, 70_000])(
    "a publish of %i bytes is mqtt-packet's",
    (length) => {
      const [topic, payload] = ["tardi/lab/tür/telemetry", Buffer.alloc(length, "x")];
      for (const isRepeated of [false, true]) {
        for (const qos of [1, 2] as const) {
          const packet = { messageId: 513, topic: utf8(topic), payload };
          const bytes = encodePublish(packet, { version, qos, isRepeated });
          const theirs = mqttPacket.generate(
            { cmd: "publish", topic, payload, messageId: 513, qos, dup: isRepeated, retain: false },
            { protocolVersion: version },
          );
          expect(Buffer.compare(Buffer.from(bytes), theirs)).toBe(0);
          expect(publishBytes(packet.topic.length, length, version)).toBe(theirs.length);
        }
      }
    },
  );

  test.each([0, 40, 100])(
    "a trace's context is a user property where there are any, before %i bytes",
    (length) => {
      const [payload, traceparent] = [Buffer.alloc(length, "x"), `00-${"a".repeat(32)}-${"b".repeat(16)}-01`];
      const packet = { messageId: 7, payload, qos: 2, dup: false, retain: false } as const;
      const theirs = mqttPacket.generate(
        { ...packet, cmd: "publish", topic: "t", properties: { userProperties: { traceparent } } },
        { protocolVersion: version },
      );
      const ours = encodePublish(
        { ...packet, topic: utf8("t"), traceparent },
        { version, qos: 2, isRepeated: false },
      );
      expect(Buffer.from(ours)).toEqual(theirs);
    },
  );

  test("a release is read by mqtt-packet", () => {
    const parser = mqttPacket.parser({ protocolVersion: version });
    const packets: unknown[] = [];
    parser.on("packet", (packet) => packets.push(packet));
    parser.parse(Buffer.from(encodePubrel(65_534)));
    expect(packets).toMatchObject([{ cmd: "pubrel", messageId: 65_534, qos: 1 }]);
  });
});

test("answers are read out of any chunks, and their reasons taken out", () => {
  const packets: number[][] = [
    [0x20, 3, 0, 0, 0],
    [0x50, 2, 1, 2],
    // mosquitto's own: a reason without properties, which PUBREC does not have.
    [0x50, 3, 1, 3, 0x95],
    [0xd0, 0],
    [0x30, 0x80, 1, ...Array.from({ length: 128 }, () => 0x50)],
    [0x70, 4, 1, 4, 0x92, 0],
    [0x40, 6, 1, 5, 0x97, 2, 0x1f, 0],
  ];
  const expected: Ack[] = [
    { cmd: "pubrec", messageId: 258, reason: 0 },
    { cmd: "pubrec", messageId: 259, reason: 0x95 },
    { cmd: "pubcomp", messageId: 260, reason: 0x92 },
    { cmd: "puback", messageId: 261, reason: 0x97 },
  ];
  for (const size of [1, 2, 3, 5, 7, 1000]) {
    const bytes = Uint8Array.from(packets.flat());
    const answers: Ack[] = [];
    const reader = new AckReader((answer) => answers.push(answer));
    for (let at = 0; at < bytes.length; at += size) reader.read(bytes.subarray(at, at + size));
    expect(answers).toEqual(expected);
    const clean = packets.map((packet) =>
      packet.map((byte, at) => (at === 4 && packet.length < 9 ? 0 : byte)),
    );
    expect([...bytes]).toEqual(clean.flat());
  }
});
