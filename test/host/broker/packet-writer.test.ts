/** The bytes of the packets that the broker writes, its outbox, and the properties and aliases that it reads. */
import { expect, test, vi } from "vitest";
import { ByteReader } from "../../../host/broker/byte-reader.ts";
import { ChunkPool, Outbox } from "../../../host/broker/outbox.ts";
import {
  type OutgoingPublish,
  publishBytes,
  writeAnswer,
  writeConnack,
  writeDisconnect,
  writePingresp,
  writePublish,
  writeSuback,
} from "../../../host/broker/packet-writer.ts";
import { ALLOWED, readProperties, traceparentIn } from "../../../host/broker/properties.ts";
import { TopicNames } from "../../../host/broker/topic-names.ts";
import { bytesOf, fake, hex, hexOf, range } from "../../support/small-fakes.ts";

function open(pool = new ChunkPool()) {
  const writes: Buffer[] = [];
  const socket = {
    writable: true,
    writableLength: 0,
    write: (bytes: Uint8Array) => writes.push(bytes as Buffer) > 0,
    cork: vi.fn(),
    uncork: vi.fn(),
  };
  const onDirty = vi.fn();
  return { outbox: new Outbox(fake(socket), pool, onDirty), writes, socket, onDirty };
}

/** The packet is written `before` bytes into a chunk, so that it can meet the chunk's end. */
function written(write: (outbox: Outbox) => void, before = 0): Uint8Array {
  const { outbox, writes } = open();
  outbox.room(before);
  outbox.at += before;
  write(outbox);
  outbox.flush();
  return new Uint8Array(Buffer.concat(writes).subarray(before));
}
const publish = (more: Partial<OutgoingPublish> = {}) =>
  fake<OutgoingPublish>({
    topic: Buffer.from("a"),
    payload: Buffer.from("b"),
    qos: 0,
    messageId: 258,
    alias: 0,
    ...more,
  });
const FULL = publish({
  qos: 2,
  retain: true,
  isRepeated: true,
  alias: 1,
  expiryS: 7,
  identifiers: [127, 128],
  properties: Buffer.from([1, 1]),
});

test.each<[string, (outbox: Outbox) => void]>([
  ["20 02 00 05", (out) => writeConnack(out, { version: 3, isPresent: true, code: 5 })],
  ["20 02 01 00", (out) => writeConnack(out, { version: 4, isPresent: true, code: 0 }, [[33, 1]])],
  [
    "20 0f 00 00 0c 210102 2700000009 12000161",
    (out) =>
      writeConnack(out, { version: 5, isPresent: false, code: 0 }, [
        [33, 258],
        [39, 9],
        [18, "a"],
      ]),
  ],
  [
    `20 8702 00 00 8302 120100 ${"61".repeat(256)}`,
    (out) => writeConnack(out, { version: 5, isPresent: false, code: 0 }, [[18, "a".repeat(256)]]),
  ],
  ["40 02 0102", (out) => writeAnswer(out, 4, 258, 0)],
  ["62 03 01ff 92", (out) => writeAnswer(out, 6, 511, 0x92)],
  ["90 04 0102 01 80", (out) => writeSuback(out, { type: 9, version: 4, messageId: 258, codes: [1, 0x80] })],
  ["b0 04 01ff 00 11", (out) => writeSuback(out, { type: 11, version: 5, messageId: 511, codes: [0x11] })],
  ["d0 00", writePingresp],
  ["e0 01 8e", (out) => writeDisconnect(out, 0x8e)],
  ["30 04 0001 61 62", (out) => writePublish(out, publish(), 4)],
  ["30 05 0001 61 00 62", (out) => writePublish(out, publish(), 5)],
  ["3d 06 0001 61 0102 62", (out) => writePublish(out, FULL, 4)],
  ["3d 16 0001 61 0102 0f 230001 0200000007 0b7f 0b8001 0101 62", (out) => writePublish(out, FULL, 5)],
  [
    `32 8502 0101 ${"74".repeat(257)} 01ff`,
    (out) =>
      writePublish(
        out,
        publish({ topic: Buffer.alloc(257, "t"), payload: Buffer.alloc(0), qos: 1, messageId: 511 }),
        4,
      ),
  ],
])("the packet of row %# has the bytes of the specification, wherever a chunk ends", (bytes, write) => {
  for (const before of [0, ...range(6, 16_379), 16_364])
    expect(hexOf(written(write, before))).toBe(hexOf(hex(bytes)));
});

test.each([
  [127, "7f"],
  [128, "8001"],
  [16_383, "ff7f"],
  [16_384, "808001"],
  [2_097_151, "ffff7f"],
  [2_097_152, "80808001"],
])("the remaining length %i is %s", (length, digits) => {
  const packet = publish({ payload: Buffer.alloc(length - 3) });
  const bytes = written((out) => writePublish(out, packet, 4));
  expect([hexOf(bytes.subarray(1, 1 + digits.length / 2)), bytes.length, publishBytes(packet, 4)]).toEqual([
    digits,
    1 + digits.length / 2 + length,
    bytes.length,
  ]);
});

test("small packets leave in one write, a large payload from where it lies, and nothing to a closed socket", () => {
  const pool = new ChunkPool();
  const { outbox, writes, socket, onDirty } = open(pool);
  const large = Buffer.alloc(2049);
  socket.writableLength = 100;
  for (const bytes of [Buffer.alloc(1), Buffer.alloc(2048), large, Buffer.alloc(3)]) outbox.put(bytes);
  expect([outbox.waitingBytes, onDirty.mock.calls.length]).toEqual([4201, 1]);
  outbox.flush();
  outbox.put(Buffer.alloc(4));
  expect(outbox.waitingBytes).toBe(104);
  outbox.flush();
  socket.writable = false;
  outbox.put(large);
  outbox.flush();
  expect([
    writes.map(({ length }) => length),
    writes[1] === large,
    writes[3]?.buffer === writes[0]?.buffer,
  ]).toEqual([[2049, 2049, 3, 4], true, true]);
  expect([socket.cork, socket.uncork, onDirty].map(({ mock }) => mock.calls.length)).toEqual([1, 1, 3]);
});

test("a pool keeps 64 chunks of which a kilobyte is left", () => {
  const [pool, chunk] = [new ChunkPool(), Buffer.alloc(1025)];
  pool.give(chunk, 2);
  expect(pool.take(1).chunk).toHaveLength(16_384);
  for (const _ of range(65)) pool.give(chunk, 1);
  expect([pool.take(1025).at, range(64).filter(() => pool.take(1024).at === 1).length]).toEqual([0, 63]);
});

function read(digits: string, allowed: keyof typeof ALLOWED) {
  const [reader, bytes] = [new ByteReader(), Buffer.from(hex(digits))];
  reader.reset(bytes, 0, bytes.length);
  return readProperties(reader, ALLOWED[allowed]);
}

test("numbers are read, and what travels with a message stays as it came", () => {
  const passed = `0101 03000161 08000162 090001ff 26000161000162 26000b${hexOf(bytesOf("traceparent"))}000178`;
  const properties = read(`2e 0200000009 ${passed} 230002`, "publish");
  expect(properties).toEqual({
    numbers: new Map([
      [2, 9],
      [1, 1],
      [35, 2],
    ]),
    passed: Buffer.from(hex(passed)),
    hasAuthentication: false,
  });
  expect([traceparentIn(properties.passed), traceparentIn(Buffer.from(hex("0101")))]).toEqual([
    "x",
    undefined,
  ]);
  expect(read("1b 1100000001 210002 2700000003 220000 1901 1700 15000161 160000", "connect")).toMatchObject({
    numbers: { size: 6 },
    passed: undefined,
    hasAuthentication: true,
  });
  expect([
    read("05 1800000004", "will").numbers.get(24),
    read("03 1f0000", "answer").passed,
    read("00", "will").hasAuthentication,
  ]).toEqual([4, undefined, false]);
});

test.each([
  ["03 0101", "longer than their packet"],
  ["02 0b01", "not allowed"],
  ["04 0101 0101", "twice"],
  ["01 0101", "longer than its packet says"],
  ["02 0102", "neither 0 nor 1"],
  ["04 08000123", "wildcards"],
])("the properties %s of a PUBLISH are refused", (digits, words) => {
  expect(() => read(digits, "publish")).toThrow(words);
});

test("a limit of zero is refused, and a content type may look like a wildcard", () => {
  expect(() => read("03 210000", "connect")).toThrow("is 0");
  expect(read("04 03000123", "publish").passed).toHaveLength(4);
});

test("a client defines up to 64 aliases, and gets as many as it takes", () => {
  const names = new TopicNames(2);
  const resolve = (alias: number, topic: string) => names.resolve(fake({ alias, topic })).topic;
  expect([resolve(0, "a"), resolve(64, "b"), resolve(64, "")]).toEqual(["a", "b", "b"]);
  for (const [alias, topic, words] of [
    [0, "", "empty"],
    [65, "a", "too high"],
    [1, "", "not defined"],
  ] as const)
    expect(() => resolve(alias, topic)).toThrow(words);
  const shortened = [..."abcab"].map((topic) => {
    const packet = { topic: Buffer.from(topic), alias: 0 };
    names.shorten(packet, topic);
    return `${packet.topic}${packet.alias}`;
  });
  expect(shortened).toEqual(["a1", "b2", "c0", "1", "2"]);
  expect(["a", "a", `a${"/".repeat(200)}`].map((topic) => names.decode(Buffer.from(topic)).length)).toEqual([
    1, 1, 201,
  ]);
  expect(() => names.decode(Buffer.from("/".repeat(201)))).toThrow("too many levels");
});
