/** The small notes in a device's row: late data, estimated times, edits, past settings and rival versions. */
import { expect, test } from "vitest";
import { decodeRecord, type RecordBody } from "../../../../../host/gateway/data/ingest/record.ts";
import { isVersionAmbiguous, noteRival } from "../../../../../host/gateway/data/state/desired-replica.ts";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { importedSpan, noteEdit } from "../../../../../host/gateway/data/state/edited-series.ts";
import {
  addEstimated,
  isTimeEstimated,
  moveEstimated,
} from "../../../../../host/gateway/data/state/estimated-times.ts";
import { Introductions, introduce, takeNotes } from "../../../../../host/gateway/data/state/introductions.ts";
import { noteLateData } from "../../../../../host/gateway/data/state/late-data.ts";
import { noteMembership, rowAt, takeFormulas } from "../../../../../host/gateway/data/state/past-settings.ts";
import { StampFloors } from "../../../../../host/gateway/data/state/stamp-floors.ts";
import { countingRandom, fake, range } from "../../../../support/small-fakes.ts";

test("data lags from two seconds on, is late from five minutes on, and two periods of it are kept", () => {
  const row = newRow("pot");
  noteLateData(row, 0, 1999);
  expect(row.laggedMs).toBeUndefined();
  noteLateData(row, 0, 2000);
  expect(row.laggedMs).toBe(2000);
  noteLateData(row, 1, 300_000);
  expect(row.late).toBeUndefined();
  for (const [fromMs, storedMs] of [
    [7, 900_000],
    [599_999, 899_999],
    [5, 300_005],
  ] as const)
    noteLateData(row, fromMs, storedMs);
  expect([row.late, row.laggedMs]).toEqual([
    [
      { fromMs: 5, storedMs: 899_999 },
      { fromMs: 7, storedMs: 900_000 },
    ],
    900_000,
  ]);
  noteLateData(row, 9, 1_800_000);
  expect(row.late?.map(({ fromMs }) => fromMs)).toEqual([7, 9]);
});

test("estimated boots that follow each other share a span, which moves with its clock", () => {
  const row = newRow("pot");
  const add = (boot: number, fromMs: number, more = {}) =>
    addEstimated(row, { boot, fromMs, toMs: fromMs + 5, clock: 1, life: 0, ...more });
  for (const [boot, fromMs] of [
    [1, 20],
    [1, 10],
    [2, 30],
    [3, 15],
    [5, 50],
  ] as const)
    add(boot, fromMs);
  add(5, 60, { life: 1 });
  add(5, 70, { life: 1, clock: 2 });
  expect([moveEstimated(row, [{ id: 3 }], 9), moveEstimated(row, [{ id: 2 }], 100)]).toEqual([false, true]);
  expect(row.estimated?.map(({ fromMs, toMs }) => [fromMs, toMs])).toEqual([
    [10, 35],
    [50, 55],
    [60, 65],
    [170, 175],
  ]);
  expect([9, 10, 35, 36].map((timeMs) => isTimeEstimated(row.estimated, timeMs))).toEqual([
    false,
    true,
    true,
    false,
  ]);
  for (const at of range(13)) add(10 + 2 * at, 0);
  expect([row.estimated?.length, row.estimated?.[0]?.fromMs]).toEqual([16, 50]);
});

test("edits within a quarter of an hour are one run, and imports add up", () => {
  const row = newRow("pot");
  noteEdit(row, "t", { storedMs: 0, fromMs: 10, imported: { fromMs: 10, toMs: 20 } });
  noteEdit(row, "t", { storedMs: 899_999, fromMs: 30, imported: { fromMs: 30, toMs: 40 } });
  noteEdit(row, "a", { storedMs: 1, fromMs: 2 });
  expect(row.edited).toEqual([
    { metric: "a", storedMs: 1, fromMs: 2 },
    { metric: "t", storedMs: 899_999, fromMs: 10, imported: { fromMs: 10, toMs: 40 } },
  ]);
  noteEdit(row, "t", { storedMs: 1_799_999, fromMs: 50 });
  expect([row.edited?.[1]?.fromMs, importedSpan(row, "t", 39), importedSpan(row, "t", 38)]).toEqual([
    50,
    { fromMs: 10, toMs: 40 },
    undefined,
  ]);
});

test("a row remembers its last eight memberships", () => {
  const row = { ...newRow("pot"), tags: ["a"] };
  noteMembership(row, { tags: ["a"], place: "", isOutOfService: false, isRemoved: false }, 5);
  noteMembership(row, { tags: ["b"] }, 10.5);
  row.tags = ["b"];
  expect([row.memberships?.length, rowAt(row, 9).tags, rowAt(row, 10).tags]).toEqual([1, ["a"], ["b"]]);
  for (const at of range(8, 20)) noteMembership(row, { isRemoved: true }, at);
  expect(row.memberships?.map(({ untilMs }) => untilMs)).toEqual(range(8, 20));
});

test("the highest revision of a metric's formulas wins in any order", () => {
  const all = [
    { metric: "m", revision: 1, x: "z" },
    { metric: "m", revision: 2, x: "a" },
    { metric: "m", revision: 2, x: "b" },
  ];
  for (const told of [all, all.toReversed()]) {
    const row = newRow("pot");
    takeFormulas(row, fake([{ metric: "k", revision: 0 }, ...told]));
    expect(row.formulas).toEqual([{ metric: "k", revision: 0 }, all[2]]);
  }
});

test.each([
  ["b", 3, undefined],
  ["c", 4, undefined],
  ["c", 3, 3],
  ["a", 2, undefined],
  ["a", 5, 5],
])(
  "against version 3 at stamp b, the stamp %s with version %i leaves the rival %s",
  (stamp, version, rival) => {
    const row = { ...newRow("pot"), desired: { version: 3, entries: {} }, stamps: { desired: "b" } };
    noteRival(row, version, stamp);
    expect([row.rivalVersion, isVersionAmbiguous(row)]).toEqual([rival, rival !== undefined]);
  },
);

test("a ranked record is stamped above its row, whatever the clock says", () => {
  const floors = new StampFloors(
    (id) =>
      id === "pot" ? { ...newRow(id), stamps: { hello: "10", desired: "20", tags: "15" } } : newRow(id),
    { ...countingRandom(), u32: () => 0x1000002 },
  );
  const raise = (type: string, stamp: bigint, id = "pot") => floors.raise(id, { type } as RecordBody, stamp);
  expect([raise("desired", 33n), raise("gap", 1n), raise("desired", 1n, "new")]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  expect([
    raise("desired", 32n),
    raise("edit", 35n),
    raise("hello", 1n),
    raise("model", 1n),
    raise("edit", 39n),
  ]).toEqual([35n, 36n, 37n, 38n, undefined]);
});

test("a device that has greeted is introduced once in each segment, with two boots and no values", () => {
  const row = fake<DeviceRow>({
    ...newRow("pot"),
    helloBoot: 3,
    boots: [1, 2, 3].map((boot) => ({ boot })),
    values: { t: { value: 1 } },
  });
  const introductions = new Introductions({
    row: (id) => (id === "new" ? newRow(id) : row),
    wallMs: () => 0,
  });
  const records = (
    [
      ["pot", 0],
      ["pot", 0],
      ["pot", 9],
      ["", 0],
      ["new", 0],
    ] as const
  ).map(([id, base]) => introductions.recordFor(id, base, 1n));
  expect(records.map(Boolean)).toEqual([true, false, true, false, false]);
  const { boots, values } = JSON.parse(Object(decodeRecord(records[0] as Uint8Array).body).json);
  expect([boots, values]).toEqual([[{ boot: 2 }, { boot: 3 }], {}]);
});

test.each([
  ["a", true, 2, 0],
  ["c", false, 1, 7],
])(
  "an introduction keeps a newer desired shadow, and a copy's counts are not taken (%s)",
  (stamp, isCopy, version, readings) => {
    const row = {
      ...newRow("pot"),
      lastSeenMs: 4,
      desired: { version: 2, entries: {} },
      stamps: { desired: "b" },
    };
    const told = {
      ...row,
      app: "pump",
      lastSeenMs: 9,
      desired: { version: 1, entries: {} },
      stamps: { desired: stamp },
      counts: { readings: 7 },
    };
    introduce(row, JSON.stringify(told), isCopy);
    expect(row).toMatchObject({ app: "pump", lastSeenMs: 4, desired: { version }, counts: { readings } });
  },
);

test("another node's notes are taken if they are newer, or missing here", () => {
  const row = { ...newRow("pot"), tags: ["own"], place: "own", stamps: { tags: "b", place: "b" } };
  const told = JSON.stringify({
    ...newRow("pot"),
    tags: ["new"],
    place: "same",
    isOutOfService: true,
    stamps: { tags: "c", place: "b" },
  });
  expect([takeNotes(row, told), takeNotes(row, told)]).toEqual([true, false]);
  expect(row).toMatchObject({ tags: ["new"], place: "own", isOutOfService: true, stamps: { tags: "c" } });
});
