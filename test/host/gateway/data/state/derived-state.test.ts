/** What single records do to a device's row, which changes the features hear of, and what a checkpoint keeps. */
import { expect, test } from "vitest";
import type { Positioned } from "../../../../../host/gateway/data/state/apply-message.ts";
import { DerivedState } from "../../../../../host/gateway/data/state/derived-state.ts";
import { contentOf, NO_KEYS, writeKeys } from "../../../../../host/gateway/data/state/desired-keys.ts";
import {
  conflictsOf,
  isMergeDue,
  keysOf,
  replicaOf,
  takeReplica,
} from "../../../../../host/gateway/data/state/desired-replica.ts";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { RecentReadings } from "../../../../../host/store/history/recent.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { FakeClock, range } from "../../../../support/small-fakes.ts";

const T = Date.UTC(2027, 0, 1);
const HELLO = {
  kind: "hello",
  boot: 1,
  session: 1,
  uptimeUs: 0,
  app: "a",
  version: "1",
  board: "b",
  capabilities: 0,
  reason: 0,
  metrics: [{ name: "t", unit: "" }],
  commands: [],
};
const hello = (label = "") => ({
  type: "hello",
  hello: { ...HELLO, label },
  boot: 1,
  seq: 0,
  replaced: false,
  gaps: [],
});
const message = (fields: object) => ({
  type: "message",
  message: { boot: 1, seq: 1, uptimeUs: 5000, ...fields },
});
const report = (value: number) =>
  message({ kind: "shadow", role: 1, version: 0, entries: [{ key: "s", value }] });

function open(store = memoryState()) {
  const history = new History();
  const derived = new DerivedState({
    store,
    history,
    recent: new RecentReadings(),
    clock: new FakeClock(T),
    duplicatesOf: () => 2,
  });
  derived.load();
  const apply = (body: object, afterMs = 0, offset = derived.applied + 1) =>
    derived.apply([
      { device: "pot", stamp: BigInt(offset + 1), wallMs: T + afterMs, body, offset } as Positioned,
    ]).applied;
  return { derived, store, apply, row: () => derived.rows.get("pot") as DeviceRow };
}

test.each<[object, object, object]>([
  [
    { kind: "telemetry", readings: [{ metric: 0, offsetUs: 0, value: 7 }] },
    { type: "readings", isBacklog: false, readings: [{ metric: "t", timeMs: T + 5, value: 7 }] },
    { readings: 1 },
  ],
  [
    { kind: "telemetry", originMs: T, readings: [{ metric: 0, offsetUs: 0, value: 7 }] },
    { type: "readings", isBacklog: true },
    { readings: 1 },
  ],
  [{ kind: "drop", from: 1, readings: 3 }, { type: "drop", count: 3 }, { dropped: 3 }],
  [
    {
      kind: "event",
      severity: 1,
      name: "wet",
      value: 0,
      traceparent: `00-${"a".repeat(32)}-${"b".repeat(16)}-01`,
    },
    { type: "event", severity: "warning", value: 0, timeMs: T + 5, trace: "a".repeat(32) },
    { errors: 0 },
  ],
  [
    { kind: "log", level: 3, text: "Hm.", originMs: T },
    { type: "log", severity: "warn", text: "Hm.", isBacklog: true },
    { errors: 0 },
  ],
  [
    { kind: "error", severity: 9, code: 65_000, count: 2, detail: 0, component: 0 },
    { type: "error", severity: "error", name: "65000", count: 2, error: {} },
    { errors: 1 },
  ],
])("the message of row %# is applied once", (fields, change, counts) => {
  const { apply, row } = open();
  apply(hello());
  expect([
    apply(message(fields), 9),
    apply(message(fields), 9),
    row().counts,
    row().lastSeenMs,
  ]).toMatchObject([[change], [], { messages: 1, duplicates: 2, ...counts }, T + 9]);
});

test("a record at an offset that is applied is skipped, and a checkpoint keeps the rows and that offset", async () => {
  const { apply, derived, store, row } = open();
  apply(hello());
  apply(report(1));
  expect([
    apply(report(2), 0, 1),
    row().reported.entries,
    derived.unsavedRecords,
    derived.unsavedHellos,
  ]).toEqual([[], { s: 1 }, 3, 1]);
  expect([await derived.amend(() => {}), derived.unsavedRecords]).toEqual([[], 3]);
  expect([
    await derived.amend((_, rowOf) => void Object.assign(rowOf("pan"), { app: "x" })),
    derived.unsavedRecords,
    derived.unsavedHellos,
  ]).toMatchObject([[{ id: "pan" }], 0, 0]);
  const again = open(store);
  expect([
    again.derived.applied,
    again.row().reported.entries,
    again.derived.rows.get("pan")?.app,
    again.derived.duplicates(again.row()),
  ]).toEqual([1, { s: 1 }, "x", 4]);
});

test.each([
  ["", [0, 1, 2, 3, 3]],
  ["Plug", [0, 0, 2, 2, 2]],
])(
  "with the label %j, hellos and unchanged reports show that a device is there, or do not",
  (label, seen) => {
    const { apply, row } = open();
    const bodies = [hello(label), hello(label), report(1), report(1), { type: "edit", edit: { place: "p" } }];
    expect(bodies.map((body, afterMs) => apply(body, afterMs) && row().lastSeenMs - T)).toEqual(seen);
  },
);

test("a removed device returns with its next message", () => {
  const { apply, row } = open();
  apply(hello());
  row().isRemoved = true;
  expect([apply(report(1), 5).map(({ type }) => type), row().isRemoved, row().memberships]).toMatchObject([
    ["edited", "reported"],
    false,
    [{ untilMs: T + 5, isRemoved: true }],
  ]);
});

test("the newest 100 alerts are kept, each in its last form", () => {
  const { apply, derived } = open();
  const raise = (id: string, raisedMs: number, count = 1) =>
    apply({ type: "alert", alert: { id, raisedMs, count } });
  for (const raisedMs of range(101)) raise("a", raisedMs);
  raise("b", 100);
  raise("a", 100, 2);
  expect([derived.alerts.length, derived.alerts.slice(0, 3), derived.rows.size]).toMatchObject([
    100,
    [{ id: "a", count: 2 }, { id: "b" }, { raisedMs: 99 }],
    0,
  ]);
});

test("edits of a shadow on two nodes are merged in any order, and the owner then has to write the result", () => {
  const edit = (node: string, stamp: string, version: number, patch: Record<string, number>) =>
    replicaOf({ ...writeKeys(NO_KEYS, patch, { node, version }), version }, stamp);
  const [older, newer] = [edit("attic", "a", 3, { a: 1, both: 1 }), edit("barn", "b", 2, { b: 2, both: 2 })];
  const rowOf = (version: number, entries: Record<string, number>, stamp: string): DeviceRow => ({
    ...newRow("pot"),
    desired: { version, entries },
    stamps: { desired: stamp },
  });
  for (const order of [
    [older, newer],
    [newer, older, older],
  ]) {
    const row = rowOf(2, { b: 2, both: 2 }, "c");
    for (const one of order) takeReplica(row, one);
    expect([row.replica, isMergeDue(row), contentOf(keysOf(row)).entries, conflictsOf(row)]).toMatchObject([
      { stamp: "b", versionMax: 3, isForked: true },
      true,
      { a: 1, b: 2 },
      { conflicts: [{ key: "both" }] },
    ]);
  }
  const due = (row: DeviceRow) => isMergeDue({ ...row, replica: newer });
  expect(
    [
      rowOf(2, { b: 2, both: 2 }, "c"),
      rowOf(1, {}, "b"),
      rowOf(2, { b: 2 }, "a"),
      rowOf(2, { b: 2, both: 9 }, "a"),
      rowOf(9, {}, "c"),
    ].map(due),
  ).toEqual([false, true, true, true, false]);
  expect(contentOf(keysOf({ ...rowOf(9, { c: 3 }, "c"), replica: newer })).entries).toEqual({ c: 3 });
});
