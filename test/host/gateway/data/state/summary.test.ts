/** What is shown of a device, what its values mean, and what a checkpoint saves of its row. */
import { expect, test } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { type GivenMeaning, Meanings } from "../../../../../host/gateway/data/state/meanings.ts";
import { savedFormOf, shortUpdate, withUpdate } from "../../../../../host/gateway/data/state/row-update.ts";
import { labelOf, nameOf, summaryOf } from "../../../../../host/gateway/data/state/summary.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { fake } from "../../../../support/small-fakes.ts";

const value = (timeMs: number, unit = "") => ({ value: 1, timeMs, unit });
const row = (more: Partial<DeviceRow> = {}): DeviceRow => ({ ...newRow("pot-7"), app: "pump", ...more });
const summary = (more: Partial<DeviceRow>, withoutMetrics = false) =>
  summaryOf(row(more), { state: "online", duplicates: 2, withoutMetrics }, new Meanings());

test("a summary leaves out what is empty, and lists the present app's metrics first", () => {
  expect(Object.keys(summary({ tags: [], place: "", arguments: [] }))).toEqual([
    "id",
    "state",
    "board",
    "app",
    "version",
    "boot",
    "seq",
    "lastSeenMs",
    "metrics",
    "commands",
    "pins",
    "counts",
  ]);
  const full = fake<DeviceRow>({
    helloBoot: 2,
    boots: [
      { boot: 1, metrics: [] },
      {
        boot: 2,
        metrics: [
          { name: "new", unit: "" },
          { name: "x", unit: "" },
        ],
      },
    ],
    values: { old: value(3), x: value(4) },
    reported: { entries: { Water_Leak: true, plain: 1 } },
    stopped: ERRORS.APP_TRAP.number,
    chipId: "c",
    tags: ["t"],
    place: "p",
    isOutOfService: true,
  });
  expect(summary(full)).toMatchObject({
    states: [{ name: "Water_Leak", class: "moisture" }],
    stopped: "APP_TRAP",
    chipId: "c",
    tags: ["t"],
    place: "p",
    isOutOfService: true,
    counts: { duplicates: 2 },
  });
  expect([summary(full).metrics, summary(full, true).metrics]).toEqual([
    [
      { name: "new", unit: "" },
      { name: "x", ...value(4) },
      { name: "old", ...value(3) },
    ],
    [],
  ]);
});

test("a device is called by a user's label, or by its own unless its id says the same", () => {
  const rows = [
    row({ label: "7", givenLabel: "Basil" }),
    row({ label: "Pot" }),
    row({ label: "7" }),
    row({ id: "" }),
  ];
  expect(rows.map((one) => [labelOf(one).label, nameOf(one)])).toEqual([
    ["Basil", "Basil (pot-7)"],
    ["Pot", "Pot (pot-7)"],
    [undefined, "pot-7"],
    [undefined, "The site"],
  ]);
});

test.each<[Partial<GivenMeaning>, boolean]>([
  [{}, true],
  [{ device: "pot-7", app: "pump", tag: "t" }, true],
  [{ device: "pan" }, false],
  [{ app: "fan" }, false],
  [{ tag: "u" }, false],
])("a meaning for %j applies: %s", (match, applies) => {
  const meanings = new Meanings([
    { state: "S", label: "Lid", ...match },
    { state: "s", class: "door", ...match },
    { state: "s", isReadOnly: true, ...match },
    { metric: "M", kind: "counter", ...match },
  ]);
  const device = row({ tags: ["t"], reported: { version: 1, entries: { s: true, other: 1 } } });
  expect(meanings.ofState(device, "s")).toEqual({
    name: "s",
    kind: "state",
    ...(applies && { label: "Lid", class: "door", isInverted: false, isReadOnly: true }),
  });
  expect([meanings.ofMetric(device, "m").kind, meanings.readOnlyOf(device)]).toEqual(
    applies ? ["counter", ["s"]] : ["measurement", []],
  );
  expect(meanings.ofState({ ...device, valueLabels: { s: "Own" } }, "s").label).toBe("Own");
});

test("a short update has only what has changed, and both kinds give the row back", () => {
  const saved = row({
    tags: ["a"],
    boots: [fake({ boot: 1, metrics: [{ name: "a" }] })],
    values: { a: value(1), b: value(1), c: value(1) },
  });
  const next = {
    ...saved,
    lastSeenMs: 100.5,
    tags: ["b"],
    values: { a: value(90), b: value(95), c: value(95) },
    counts: { ...saved.counts, readings: 3 },
  };
  const short = shortUpdate(next, savedFormOf(saved));
  expect(short).toEqual([{ lastSeenMs: 100.5, tags: ["b"] }, [3, 0, 0, 0, 0, 0], [1, 1, 1], [10, 5]]);
  const values = Object.entries(next.values).map(([name, one]) => [
    name,
    one.value,
    100 - one.timeMs,
    one.unit,
  ]);
  const long = { ...next, model: undefined, boots: [{ boot: 1 }], values };
  for (const update of [short, long])
    expect(withUpdate(saved, JSON.parse(JSON.stringify(update)))).toEqual(next);
  for (const other of [
    { place: "new" },
    { tags: undefined as never },
    { values: { ...saved.values, c: value(1, "W") } },
  ])
    expect(shortUpdate({ ...saved, ...other }, savedFormOf(saved))).toBeUndefined();
});
