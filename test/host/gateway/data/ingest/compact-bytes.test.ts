/** The numbers and strings of the log's compact format, byte for byte. */
import { expect, test } from "vitest";
import { CompactReader, CompactWriter } from "../../../../../host/gateway/data/ingest/compact-bytes.ts";
import { hex, range } from "../../../../support/small-fakes.ts";

const readerOf = (bytes: Uint8Array) =>
  new CompactReader(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0);

test.each([
  [0, "00"],
  [1, "10"],
  [-1, "08"],
  [8, "8001"],
  [0.1, "11"],
  [-0.02, "1a"],
  [0.001, "13"],
  [21.5, "f11a"],
  [2 ** 48 - 1, "f0ffffffffffff07"],
  [2 ** 48, "04 00008057"],
  [0.0625, "04 0000803d"],
  [-0, "04 00000080"],
  [Number.POSITIVE_INFINITY, "04 0000807f"],
  [1 / 3, "05 555555555555d53f"],
])("%d is %s", (value, bytes) => {
  const writer = new CompactWriter();
  writer.number(value);
  const reader = readerOf(hex(bytes));
  expect([writer.take(), reader.number(), reader.at]).toEqual([hex(bytes), value, hex(bytes).length]);
  expect(() => readerOf(hex(bytes).subarray(0, -1)).number()).toThrow(RangeError);
});

test("a writer grows wherever its room ends, and begins anew", () => {
  for (const length of range(20, 1005)) {
    const [writer, text] = [new CompactWriter(), `\uFEFF${"x".repeat(length - 3)}`];
    writer.count(300);
    writer.start();
    writer.string(text);
    writer.u32(0x01020304);
    writer.number(1 / 3);
    const reader = readerOf(Uint8Array.of(9, ...writer.take()).subarray(1));
    expect([reader.string(), reader.u32(), reader.number(), writer.take()[length + 2]]).toEqual([
      text,
      0x01020304,
      1 / 3,
      4,
    ]);
  }
});

test("an unknown tag and a string that is cut off are refused", () => {
  expect(() => readerOf(hex("06")).number()).toThrow("unknown tag 6");
  expect(() => readerOf(hex("02 61 61").subarray(0, 2)).string()).toThrow(RangeError);
});
