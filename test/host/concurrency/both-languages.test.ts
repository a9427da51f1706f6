/**
 * The search of interleavings checks the routines that copy records in WebAssembly, but the library copies
 * them in JavaScript. Here one language writes and the other reads, so that they stay the same structure.
 */
import { expect, test } from "vitest";
import { latest, queue, ring, space } from "../../../host/exports/lockfree.ts";
import { ERRORS } from "../../../protocols/table.ts";

const schema = { a: "f64", b: "f64" } as const;

function shared() {
  const within = space({ bytes: 65_536 });
  const own = within.allocate(128);
  const call = (name: string, ...values: number[]): number => Reflect.get(within.raw, name)(...values);
  return { within, own, call, numbers: new Float64Array(within.words.buffer, own, 16) };
}

test.each([0, 1, 2, 3])(
  "a batch that begins at slot %i of 4 wraps round, and stops at a full ring",
  (first) => {
    const { within, own, call, numbers } = shared();
    const one = ring({ schema, capacity: 4 }, within);
    const [producer, consumer, { at }] = [one.producer(), one.consumer(), one.handle];
    call("spscWrite", at, own, first);
    call("spscRead", at, own, first);

    numbers.set([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect([call("spscWrite", at, own, 5), call("spscWrite", at, own, 1)]).toEqual([4, 0]);
    const read: number[] = [];
    consumer.shiftBatch(5, ({ a, b }) => read.push(a, b));
    expect(read).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);

    for (const a of [11, 12, 13]) producer.tryPush({ a, b: -a });
    expect([call("spscRead", at, own, 5), call("spscRead", at, own, 1)]).toEqual([3, 0]);
    expect([...numbers.subarray(0, 7)]).toEqual([11, -11, 12, -12, 13, -13, 7]);
  },
);

test.each([
  [0, 2],
  [2 ** 32 - 2, 2],
  [2 ** 32 - 1, 3],
])("two writes take a seqlock from version %i to %i, because 0 means never written", (from, to) => {
  const { within, own, call, numbers } = shared();
  const one = latest({ schema }, within);
  const { at } = one.handle;
  within.words[at / 4] = from;
  numbers.set([1, 2, 99]);
  call("seqlockWrite", at, own);
  expect([one.read()?.a, one.read()?.b]).toEqual([1, 2]);
  one.writer().write({ a: 3, b: 4 });
  expect(call("seqlockRead", at, own, 0)).toBe(-ERRORS.SHARED_STALLED.number);
  expect([call("seqlockRead", at, own, 1), ...numbers.subarray(0, 3)]).toEqual([0, 3, 4, 99]);
  expect([call("seqlockCount", at), one.version]).toEqual([to, to]);
});

test("a queue carries every 32-bit value, and tells full from empty", () => {
  const { within, call } = shared();
  const one = queue({ schema: { value: "u32" }, capacity: 2 }, within);
  const { at } = one.handle;
  one.tryPush({ value: 2 ** 32 - 1 });
  expect([call("mpmcPush", at, 7), call("mpmcPush", at, 8)]).toEqual([0, -ERRORS.SHARED_FULL.number]);
  expect(call("mpmcShift", at)).toBe(2n ** 32n - 1n);
  expect(one.tryShift(({ value }) => expect(value).toBe(7))).toBe(true);
  expect(call("mpmcShift", at)).toBe(BigInt(-ERRORS.SHARED_EMPTY.number));
});

test.each([
  ["mpmcInit", [1, 8]],
  ["mpmcInit", [3, 8]],
  ["mpmcInit", [2, 0]],
  ["mpmcInit", [2 ** 26, 64]],
  ["spscInit", [3, 8]],
  ["seqlockInit", [2 ** 17 + 1]],
  ["stackInit", [0]],
])("%s refuses the sizes %j, and writes nothing", (name, sizes) => {
  const { own, call, numbers } = shared();
  expect(call(name, own, ...sizes)).toBe(-ERRORS.ARGUMENT.number);
  expect(numbers).toEqual(new Float64Array(16));
});
