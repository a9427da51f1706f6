/**
 * What programs without types put into shared memory, which would take a text for zeros and cut off what is
 * too large.
 */
import { describe, expect, test } from "vitest";
import { encodeCommand } from "../../../host/cluster/kv/command.ts";
import { bytesRing, ring } from "../../../host/exports/lockfree.ts";

const ALL = {
  u8: "u8",
  i8: "i8",
  u16: "u16",
  i16: "i16",
  u32: "u32",
  i32: "i32",
  f32: "f32",
  f64: "f64",
} as const;
const LARGE = { u64: "u64", i64: "i64" } as const;

describe("a field takes what fits", () => {
  const small = ring({ schema: ALL, capacity: 2 }).producer();
  const zeros = { u8: 0, i8: 0, u16: 0, i16: 0, u32: 0, i32: 0, f32: 0, f64: 0 };
  test.each([
    { u8: 256 },
    { u8: -1 },
    { u8: 1.5 },
    { i8: 128 },
    { u16: 65_536 },
    { i16: -32_769 },
    { u32: 2 ** 32 },
    { i32: 2 ** 31 },
    { f32: "7" },
    { f64: undefined },
    { u32: Number.NaN },
  ])("and refuses %o", (wrong) => {
    const record = { ...zeros, ...wrong } as typeof zeros;
    expect(() => small.tryPush(record)).toThrow(/does not fit a field of type/);
  });
  test("the ends of each range", () => {
    const one = ring({ schema: ALL, capacity: 2 });
    const ends = [
      {
        u8: 255,
        i8: 127,
        u16: 65_535,
        i16: 32_767,
        u32: 2 ** 32 - 1,
        i32: 2 ** 31 - 1,
        f32: 1.5,
        f64: -0.5,
      },
      { ...zeros, i8: -128, i16: -32_768, i32: -(2 ** 31), f64: 1e300 },
    ];
    const producer = one.producer();
    for (const record of ends) expect(producer.tryPush(record)).toBe(true);
    const read: unknown[] = [];
    one.consumer().shiftBatch(2, (record) => read.push(JSON.parse(JSON.stringify(record))));
    expect(read).toEqual(ends);
  });
  test("bigints too", () => {
    const producer = ring({ schema: LARGE, capacity: 2 }).producer();
    for (const wrong of [
      { u64: -1n, i64: 0n },
      { u64: 2n ** 64n, i64: 0n },
      { u64: 0n, i64: 2n ** 63n },
    ])
      expect(() => producer.tryPush(wrong)).toThrow(/does not fit/);
    expect(producer.tryPush({ u64: 2n ** 64n - 1n, i64: -(2n ** 63n) })).toBe(true);
  });
});

test("a text is no bytes", () => {
  const text = "hello" as unknown as Uint8Array;
  const told = /must be a Uint8Array, not a string\. To convert a string, use new TextEncoder/;
  expect(() => bytesRing({ capacityBytes: 64 }).producer().tryPush(text)).toThrow(told);
  const record = ring({ schema: { name: { bytes: 8 } }, capacity: 2 }).producer();
  expect(() => record.tryPush({ name: text })).toThrow(told);
  const by = { session: 1, sequence: 1, nowMs: 0 } as unknown as Parameters<typeof encodeCommand>[1];
  expect(() => encodeCommand({ op: "put", key: "greeting", value: text }, by)).toThrow(told);
});
