/** The bytes of packed integers and columns, the entries of a range, and the mean of angles. */
import { expect, test } from "vitest";
import { circularMean } from "../../../../host/store/history/angles.ts";
import { packColumn, readColumn } from "../../../../host/store/history/columns.ts";
import { digestOf, lackedOf, packPoints, unpackPoints } from "../../../../host/store/history/difference.ts";
import {
  type Entry,
  entryBefore,
  inPieces,
  lackedEntries,
  pagesOf,
  readEntries,
  totalsByHour,
  writeEntries,
} from "../../../../host/store/history/entries.ts";
import { readIntegers, writeIntegers } from "../../../../host/store/history/integers.ts";
import { ValueReader } from "../../../../host/store/history/values.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { fake, hex, range } from "../../../support/small-fakes.ts";

// After the first number come the usual step and the divisor, and then the bits from the lowest of each byte on.
test.each([
  [[-1], "01"],
  [[5, 15, 25, 35], "0a 14 00"],
  [[0, 10, 20, 30, 43], "00 14 03 c0 09"],
  [[0, 4, 0, 4, 0], "00 00 04"],
  [[0, 10, 25, 35, 45], "00 14 05"],
  [[0, 1, 101, 102, 103], "00 02 63"],
])("the integers %j begin with the bytes %s", (numbers, digits) => {
  const bytes = new Uint8Array(64);
  const end = writeIntegers(bytes, 0, Int32Array.from(numbers), numbers.length);
  const [reader, into] = [new ValueReader(bytes, 0), new Int32Array(numbers.length)];
  readIntegers(reader, into, numbers.length);
  expect([bytes.subarray(0, hex(digits).length), [...into], reader.at]).toEqual([hex(digits), numbers, end]);
});

test("the usual step of a long column is the mean of its steps, in multiples of their divisor", () => {
  const numbers = range(65).map((at) => 50 * at + (at % 2 === 0 ? 0 : 10));
  const bytes = new Uint8Array(99);
  writeIntegers(bytes, 0, Int32Array.from(numbers.with(63, 3150)), 65);
  expect(bytes.subarray(0, 3)).toEqual(hex("00 64 0a"));
});

test("a group of usual steps takes six bits, and an outlier 48", () => {
  const sizeOf = (numbers: number[]) =>
    writeIntegers(new Uint8Array(999), 0, Int32Array.from(numbers), numbers.length);
  // Three bytes stand before the bits. The last group has one step, which takes 6 + 3 bits.
  expect([sizeOf([...range(129), 130]), sizeOf(range(33).fill(0).with(31, 1).with(32, 1_000_000))]).toEqual([
    3 + 5,
    3 + 11,
  ]);
});

test.each([
  [[1, 2, 3], 16],
  [[0.5, 1.5], 17],
  [[0.1, 0.2], 1],
  [[1.25, 1.01], 2],
  [[0.1, 0.1 + 0.2], 33],
  [[0.1, 0.2].map(Math.fround), 17],
  [[0.000_001, 0.000_002], 6],
  [[Math.PI, Math.E].map((one) => Math.fround(one / 1000)), 31],
  [[Math.PI, Math.E], 47],
  [[2 ** 40 + 1, 2 ** 40 + 2], 64],
  [[2 ** 30, 2 ** 30 + 1], 0],
  [[...range(60), Number.NaN], 48],
])("the column %j has the form %i", (numbers, form) => {
  const bytes = packColumn(numbers).slice();
  expect([bytes[0], readColumn(new ValueReader(bytes, 0), numbers.length)]).toEqual([form, numbers]);
});

const [MINUTE, HOUR] = [60_000, 3_600_000];
const summary = (timeMs: number, unitMs: number): Entry => [
  timeMs,
  3,
  { unitMs, count: 2, min: 1, max: 3, sum: 4 },
];
const STORED: Entry[] = [
  [5, 1],
  [6, null],
  summary(MINUTE + 9, MINUTE),
  summary(HOUR + 9, HOUR),
  [9999 * HOUR, 7],
];

async function stored(entries = STORED) {
  const state = memoryState();
  await state.transaction((transaction) => writeEntries(transaction, "d/t", entries));
  return state;
}

test("a range has each reading once: singly, or in the finest summary that is left", async () => {
  const state = await stored();
  expect([
    readEntries(state, "d/t", { fromMs: 0, toMs: 2 * HOUR }, 1e12),
    readEntries(state, "d/t", { fromMs: 6, toMs: MINUTE + 9 }),
  ]).toEqual([STORED.slice(0, 4), [[6, null]]]);
  expect([undefined, 9999 * HOUR, 6, 5].map((toMs) => entryBefore(state, "d/t", toMs))).toEqual([
    STORED[4],
    STORED[3],
    STORED[0],
    undefined,
  ]);
  expect(totalsByHour([...STORED.slice(0, 3), [HOUR, null]])).toEqual([
    { count: 3, min: 1, max: 3, sum: 5, last: 3, lastMs: MINUTE + 9 },
  ]);
  expect(
    inPieces(
      [
        [1, 1],
        [2, 1],
        [2, 2],
        [3, 1],
        [4, 1],
        [5, 1],
      ],
      2,
    ).map(({ length }) => length),
  ).toEqual([3, 2, 1]);
});

test("an entry is lacked if nothing is stored for its time, minute or hour", async () => {
  const lacked: Entry[] = [[7, 1], summary(2 * MINUTE, MINUTE), summary(2 * HOUR, HOUR)];
  const others: Entry[] = [
    [5, 9],
    summary(9, MINUTE),
    summary(10, HOUR),
    [MINUTE + 1, 1],
    summary(HOUR + MINUTE, MINUTE),
  ];
  expect(
    lackedEntries(
      await stored(),
      "d/t",
      [...lacked, ...others].sort(([a], [b]) => a - b),
    ),
  ).toEqual(lacked);
});

test("pages have about 2,000 readings, and leave no gaps", async () => {
  const state = await stored(
    range(6).map((at) => [at * HOUR, 1, { unitMs: HOUR, count: 1000, min: 1, max: 1, sum: 1000 }]),
  );
  expect(
    [...pagesOf(state, "d/t", { fromMs: 0, toMs: 7 * HOUR })].map(({ fromMs, toMs }) => [
      fromMs / HOUR,
      toMs / HOUR,
    ]),
  ).toEqual([
    [4, 7],
    [2, 4],
    [0, 2],
  ]);
});

test.each([
  [[0], [8000], false, [], 0],
  [[8000], [0], false, [], 0],
  [[0], [8001], false, [], 1],
  [[8001], [0], false, [], 1],
  [[0], [8001], true, [8001], 0],
  [[0], [1, 2], false, [2], 0],
  [[0, 1], [9999], false, [], 1],
])(
  "with own readings at %j and theirs at %j, new: %s, those at %j are lacked",
  (own, theirs, isNew, lacked, misplaced) => {
    const points = (times: number[]) => times.map((timeMs) => ({ timeMs, value: 1 }));
    expect(lackedOf({ own: points(own), theirs: points(theirs) }, () => isNew)).toEqual({
      lacked: points(lacked),
      misplaced,
    });
  },
);

test("points are little-endian doubles, and their digest does not depend on their order", () => {
  const points = [
    { timeMs: 1, value: 2 },
    { timeMs: 1, value: 1 },
    { timeMs: 0, value: 3 },
  ];
  expect([packPoints(points.slice(0, 1)), unpackPoints(packPoints(points)), digestOf(points)]).toEqual([
    hex("000000000000f03f 0000000000000040"),
    points,
    digestOf(points.toReversed()),
  ]);
});

test.each<[number[], boolean, object]>([
  [[10, 20, 40], false, { value: 23.333333 }],
  [[10, 20, 42], false, { value: 24, isEstimated: true }],
  [[350, 30], false, { value: 10 }],
  [[359, 1], false, { value: 0 }],
  [[0, 90, 180, 45], false, { value: 45, isEstimated: true }],
  [[0, 90, 179, 31], false, { value: 75, isEstimated: true }],
  [[270, 0, 0, 90, 270, 270], true, { value: 315 }],
])("the angles %j, with their readings kept: %s, have a mean", (angles, isKept, mean) => {
  const summaryOf = (all: number[]) => ({
    count: all.length,
    min: Math.min(...all),
    max: Math.max(...all),
    sum: all.reduce((a, b) => a + b),
    last: all.at(-1) ?? 0,
  });
  expect(
    circularMean(
      fake({ partsOf: () => (isKept ? angles.map((one) => summaryOf([one])) : undefined) }),
      fake(summaryOf(angles)),
    ),
  ).toEqual(mean);
});
