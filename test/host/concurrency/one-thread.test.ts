/** The shared structures at their limits and their ends, which one thread can show. */
import { expect, test } from "vitest";
import { Fifo } from "../../../host/concurrency/fifo.ts";
import { AT, layoutOf, type Schema } from "../../../host/concurrency/schema.ts";
import { packThrown, unpackThrown } from "../../../host/concurrency/thrown.ts";
import { bytesRing, deque, latest, map, pool, queue, ring, stack } from "../../../host/exports/lockfree.ts";
import { outcomeOf } from "../../support/outcome.ts";
import { codeOf, range } from "../../support/small-fakes.ts";

const schema = { id: "u32" } as const;
const nothing = () => undefined;

async function collect<Item>(items: AsyncIterable<Item>, pick: (item: Item, at: number) => number) {
  const picked: number[] = [];
  for await (const item of items) picked.push(pick(item, picked.length));
  return picked;
}

test.each([
  ["u8", 1, [0, 255], [-1, 256, 0.5]],
  ["i8", 1, [-128, 127], [-129, 128]],
  ["u16", 2, [0, 65_535], [-1, 65_536]],
  ["i16", 2, [-32_768, 32_767], [-32_769, 32_768]],
  ["u32", 4, [0, 2 ** 32 - 1], [-1, 2 ** 32]],
  ["i32", 4, [-(2 ** 31), 2 ** 31 - 1], [-(2 ** 31) - 1, 2 ** 31]],
  ["f32", 4, [0.5, -2], ["1"]],
  ["f64", 8, [0.1, -2], [1n]],
  ["u64", 8, [0n, 2n ** 64n - 1n], [-1n, 2n ** 64n, 1]],
  ["i64", 8, [-(2n ** 63n), 2n ** 63n - 1n], [-(2n ** 63n) - 1n, 2n ** 63n, 1]],
] as const)(
  "a field of type %s is aligned to its %i bytes, and takes only what fits",
  (type, size, fitting, others) => {
    const buffer = new SharedArrayBuffer(64);
    const layout = layoutOf<Schema>({ first: "u8", value: type, last: "u8" });
    const view = Object.assign(layout.view(buffer), { [AT]: 16 });
    for (const value of fitting) expect(Object.assign(view, { value, last: 1 }).value).toBe(value);
    const bytes = new Uint8Array(buffer);
    expect([
      bytes.findIndex((byte) => byte > 0) >= 16 + size,
      bytes.findLastIndex((byte) => byte > 0),
    ]).toEqual([true, 16 + 2 * size]);
    expect(layout.stride).toBe({ 1: 8, 2: 8, 4: 16, 8: 24 }[size]);
    expect(others.map((value) => codeOf(() => Object.assign(view, { value })))).toEqual(
      others.map(() => "ARGUMENT"),
    );
  },
);

test("a field of bytes is filled up with zeros, and a schema has 1 to 64 fields and a megabyte", () => {
  const view = layoutOf<Schema>({ first: "u8", text: { bytes: 3 }, last: "u8" }).view(
    new SharedArrayBuffer(32),
  );
  for (const text of [[1, 2, 3], [4]]) Object.assign(view, { [AT]: 8, last: 9, text: Uint8Array.from(text) });
  expect([JSON.stringify(view), codeOf(() => Object.assign(view, { text: new Uint8Array(4) }))]).toEqual([
    '{"first":0,"text":[4,0,0],"last":9}',
    "ARGUMENT",
  ]);
  const fields = (count: number) => Object.fromEntries(range(count).map((at) => [`f${at}`, "u8"]));
  const right = [fields(1), fields(64), { a: { bytes: 1 } }, { a: { bytes: 2 ** 20 } }];
  const wrong = [
    fields(0),
    fields(65),
    { a: { bytes: 0 } },
    { a: { bytes: 2 ** 20 }, b: "u8" },
    { toJSON: "u8" },
    { a: "u7" },
  ];
  const codes = [...right, ...wrong].map((one) => codeOf(() => layoutOf(one as Schema)));
  expect(codes).toEqual([...right.map(nothing), ...wrong.map(() => "ARGUMENT")]);
});

test.each([
  ["ring", (capacity: number) => ring({ schema, capacity }), 1],
  ["queue", (capacity: number) => queue({ schema, capacity }), 2],
  ["stack", (capacity: number) => stack({ schema, capacity }), 1],
  ["pool", (capacity: number) => pool({ schema, capacity }), 1],
  ["deque", (capacity: number) => deque({ capacity }), 1],
  ["map", (capacity: number) => map({ capacity, initial: 1 }), 1],
  ["ring of bytes", (capacityBytes: number) => bytesRing({ capacityBytes }), 64],
])("the smallest %s can be made, and no smaller one", (_name, make, least) => {
  expect([least - 1, least].map((size) => codeOf(() => make(size)))).toEqual(["ARGUMENT", undefined]);
});

test.each(["close", "abandon"] as const)(
  "after %s, what a ring's producer has written is still read",
  async (how) => {
    const [records, bytes] = [ring({ schema, capacity: 2 }), bytesRing({ capacityBytes: 64 })];
    const ends = [records.producer(), bytes.producer()] as const;
    const [consumer, reader] = [records.consumer(), bytes.consumer()];
    expect([consumer.shiftSync(nothing, 0), consumer.waitSync(0), ends[0].waitSync(0)]).toEqual([
      false,
      false,
      true,
    ]);
    expect([1, 2, 3].map((id) => ends[0].pushSync({ id }, 0))).toEqual([true, true, false]);
    expect([0, 24, 24].map((length) => ends[1].tryPush(new Uint8Array(length)))).toEqual([true, true, false]);
    expect([records.count, bytes.usedBytes, ends[0].waitSync(0), codeOf(() => ends[1].reserve(25))]).toEqual([
      2,
      40,
      false,
      "ARGUMENT",
    ]);
    for (const end of how === "close" ? ends : []) end[Symbol.dispose]();
    for (const one of [records, bytes]) one.abandon("producer");
    const outcome = how === "close" ? [1, 2] : "SHARED_PEER_GONE";
    expect(await outcomeOf(collect(consumer, ({ id }) => id))).toEqual(outcome);
    expect(await outcomeOf(collect(reader, (_, at) => at + 1))).toEqual(outcome);
    expect([records.count, bytes.usedBytes]).toEqual([0, 0]);
    expect([() => records.producer(), () => records.producer(), () => bytes.consumer()].map(codeOf)).toEqual([
      undefined,
      "ARGUMENT",
      "ARGUMENT",
    ]);
  },
);

test.each([
  ["close", "SHARED_CLOSED"],
  ["abandon", "SHARED_PEER_GONE"],
])("a push that waits for room ends when the consumer does by %s", async (how, code) => {
  const [records, bytes] = [ring({ schema, capacity: 1 }), bytesRing({ capacityBytes: 64 })];
  const [producer, writer, ends] = [
    records.producer(),
    bytes.producer(),
    [records.consumer(), bytes.consumer()],
  ];
  const pushes = range(3).flatMap(() => [producer.push({ id: 1 }), writer.push(new Uint8Array(24))]);
  for (const end of how === "close" ? ends : []) end[Symbol.dispose]();
  for (const one of [records, bytes]) one.abandon("consumer");
  const outcomes = await Promise.all(pushes.map((push) => push.catch((error) => error.code)));
  expect([...outcomes, codeOf(() => producer.pushSync({ id: 1 }))]).toEqual([
    undefined,
    undefined,
    code,
    undefined,
    code,
    code,
    code,
  ]);
});

test("batches of a ring and of a queue pass the end of their memory in order", () => {
  const [records, shared] = [ring({ schema, capacity: 4 }), queue({ schema, capacity: 4 })];
  for (const [writer, reader] of [
    [records.producer(), records.consumer()],
    [shared, shared],
  ] as const) {
    const ids: number[] = [];
    const push = (count: number, first: number) =>
      writer.pushBatch(count, (view, at) => Object.assign(view, { id: first + at }));
    const shift = (count: number) => reader.shiftBatch(count, ({ id }) => ids.push(id));
    expect([
      push(3, 10),
      shift(2),
      push(9, 20),
      push(1, 30),
      shift(1),
      push(1, 40),
      shift(Infinity),
      shift(1),
    ]).toEqual([3, 2, 3, 0, 1, 1, 4, 0]);
    expect(ids).toEqual([10, 11, 12, 20, 21, 22, 40]);
  }
});

test("a closed queue takes nothing, gives what is left, and then ends every wait", async () => {
  const one = queue({ schema, capacity: 4 });
  const ids: number[] = [];
  const read = ({ id }: { id: number }) => void ids.push(id);
  expect(one.shiftSync(read, 0)).toBe(false);
  const waiting = one.shift(read);
  for (const id of [1, 2, 3]) one.tryPush({ id });
  one.abandon("consumer");
  expect([one.tryPush({ id: 4 }), one.pushBatch(1, nothing), await outcomeOf(one.push({ id: 4 }))]).toEqual([
    false,
    0,
    "SHARED_CLOSED",
  ]);
  expect([await waiting, one.shiftSync(read), await collect(one, ({ id }) => id), ids]).toEqual([
    true,
    true,
    [3],
    [1, 2],
  ]);
  expect([one.shiftSync(read), await one.shift(read), one.count]).toEqual([false, false, 0]);
});

test("a deque gives its owner the newest number and a thief the oldest, zero included", () => {
  const one = deque({ capacity: 2 });
  const owner = one.owner();
  expect([one.stealSync(0), ...[0, 2 ** 32 - 1, 5].map((value) => owner.tryPush(value)), one.count]).toEqual([
    undefined,
    true,
    true,
    false,
    2,
  ]);
  expect([owner.take(), one.stealSync(), owner.take()]).toEqual([2 ** 32 - 1, 0, undefined]);
  owner.close();
  expect([one.stealSync(), codeOf(() => owner.tryPush(-1)), codeOf(() => one.owner())]).toEqual([
    undefined,
    "ARGUMENT",
    "ARGUMENT",
  ]);
  one.abandon("producer");
  expect(one.owner().tryPush(1)).toBe(true);
});

test("a map takes zero as a key and as a value, and is full after its capacity of different keys", () => {
  const one = map({ capacity: 3 });
  const last = 2 ** 53 - 2;
  expect([
    one.add(0, 0),
    one.add(0, 1),
    one.get(0),
    one.compareAndSet(0, 1, 2),
    one.delete(0),
    one.delete(0),
  ]).toEqual([true, false, 0, false, 0, undefined]);
  for (const key of [1, 2, last]) one.set(key, 2 ** 32 - 1);
  expect([one.capacity, one.size, new Set(one.keys()), one.compareAndSet(1, 2 ** 32 - 1, 0)]).toEqual([
    4,
    3,
    new Set([1, 2, last]),
    true,
  ]);
  const calls = [() => one.set(9, 0), () => one.get(-1), () => one.get(last + 1), () => one.set(1, 2 ** 32)];
  expect(calls.map(codeOf)).toEqual(["SHARED_FULL", "ARGUMENT", "ARGUMENT", "ARGUMENT"]);
});

test("a pool frees each block once, and the latest value has one writer and counts its writes", () => {
  const blocks = pool({ schema, capacity: 2 });
  const [first = 0, second = 0, none] = [1, 2 ** 32 - 1, 1].map((owner) => blocks.allocate(owner));
  blocks.view(first).id = 7;
  expect([none, blocks.view(second).id, blocks.view(first).id, blocks.reclaim(1)]).toEqual([
    undefined,
    0,
    7,
    1,
  ]);
  const calls = [
    () => blocks.free(second),
    () => blocks.free(first),
    () => blocks.view(2),
    () => blocks.view(-1),
    () => blocks.allocate(0),
  ];
  expect(calls.map(codeOf)).toEqual([undefined, "ARGUMENT", "ARGUMENT", "ARGUMENT", "ARGUMENT"]);

  const value = latest({ schema: { text: { bytes: 64 }, id: "f64" } });
  const writer = value.writer();
  expect([value.read(), codeOf(() => value.writer())]).toEqual([undefined, "ARGUMENT"]);
  for (const id of [0.1, 0.2]) {
    writer.write((view) => Object.assign(view, { id }));
    expect([value.read()?.id, value.version]).toEqual([id, id * 10]);
  }
  value.abandon("producer");
  expect(codeOf(() => value.writer())).toBeUndefined();
});

test("a queue within one thread keeps its order while it wraps and grows", () => {
  const fifo = new Fifo<number>();
  const taken = range(9).map((at) => {
    for (const item of [2 * at, 2 * at + 1]) fifo.push(item);
    return fifo.shift();
  });
  expect([...taken, ...range(10).map(() => fifo.shift()), fifo.count]).toEqual([...range(18), undefined, 0]);
});

test("an error travels with eight causes, its fields and the errors that it aggregates", () => {
  const chain = range(12).reduce(
    (cause, at) => Object.assign(new Error("", { cause }), { at, socket: nothing }),
    new Error(),
  );
  const carried = (error: unknown) => Object(unpackThrown(structuredClone(packThrown(error))));
  const depths = [];
  for (let error = carried(chain); error?.at !== undefined; error = error.cause) depths.push(error.at);
  expect(depths).toEqual(range(9, 3).reverse());
  expect([Object.keys(carried(chain)), carried(new AggregateError([chain, 5])).errors]).toMatchObject([
    ["name", "at"],
    [{ at: 11 }, 5],
  ]);
});
