/** Streams of events in a store in memory: versions, repeated appends, formats and snapshots. */
import { expect, test, vi } from "vitest";
import {
  EventLog,
  type EventLogOptions,
  type StoredEvent,
} from "../../../host/library/transactions/event-log.ts";
import { outcomeOf } from "../../support/outcome.ts";
import { FakeClock, fakeStore, range } from "../../support/small-fakes.ts";

const eventsOf = (...values: number[]) => values.map((data) => ({ type: "added", data }));

function open(options: Partial<EventLogOptions> = {}) {
  const [clock, store] = [new FakeClock(), fakeStore()];
  return { clock, store, log: new EventLog(clock, { store, ...options }) };
}

async function readAll(log: EventLog, afterVersion?: number) {
  const lines = [];
  for await (const { version, data, timeMs } of log.read("s", afterVersion))
    lines.push(`${version}:${data}@${timeMs}`);
  return lines.join(" ");
}

test("events are numbered across appends, their times never go back, and reading may begin within an append", async () => {
  const { clock, log } = open();
  expect(await log.append("s", eventsOf(7, 8))).toBe(2);
  clock.nowMs = 5;
  await log.append("s", eventsOf(9));
  clock.nowMs = 1;
  expect(
    await Promise.all([
      log.append("s", eventsOf(1)),
      log.append("s", eventsOf(2)),
      log.append("s2", eventsOf(3)),
    ]),
  ).toEqual([4, 5, 1]);
  expect([await readAll(log), await readAll(log, 1), await readAll(log, 5)]).toEqual([
    "1:7@0 2:8@0 3:9@5 4:1@5 5:2@5",
    "2:8@0 3:9@5 4:1@5 5:2@5",
    "",
  ]);
});

test.each([
  ["s", [1], { ifVersion: 2 }, 3],
  ["s", [1, 2], { ifVersion: 0, id: "first" }, 2],
  ["s", [1], { ifVersion: 0, id: "other" }, "KV_REFUSED"],
  ["s", [1], { ifVersion: 3 }, "KV_REFUSED"],
  ["s", [1], { id: "first" }, "ARGUMENT"],
  ["s", [], {}, "ARGUMENT"],
  ["", [1], {}, "ARGUMENT"],
  ["s".repeat(160), [1], {}, 1],
  ["s".repeat(161), [1], {}, "ARGUMENT"],
])(
  "after two events, append %# gives its version or is refused",
  async (stream, values, options, expected) => {
    const { log } = open();
    await log.append("s", eventsOf(1, 2), { ifVersion: 0, id: "first" });
    expect(await outcomeOf(log.append(stream, eventsOf(...values), options))).toBe(expected);
  },
);

test("old events are converted to the newest format, and an older program refuses newer ones", async () => {
  const { clock, store, log } = open();
  const newer = new EventLog(clock, { store, upcasters: { added: [(data: number) => data * 10] } });
  for (const one of [log, newer]) await one.append("s", eventsOf(1));
  expect([await readAll(newer), await outcomeOf(readAll(log))]).toEqual(["1:10@0 2:1@0", "FORMAT_VERSION"]);
});

test("a projection goes on from its last snapshot, which it takes every hundred events, also for a past time", async () => {
  const { clock, log } = open();
  for (const count of [101, 99, 5]) {
    clock.nowMs += 10;
    await log.append("s", eventsOf(...range(count).fill(1)));
  }
  const apply = vi.fn((sum: number, { data }: StoredEvent<number>) => sum + data);
  const results = [];
  for (const atMs of [undefined, undefined, 20, 19, 9]) {
    const { state, version, timeMs } = await log.project("s", { name: "sum", initial: 0, apply }, atMs);
    results.push([state, version, timeMs, apply.mock.calls.splice(0).length]);
  }
  expect(results).toEqual([
    [205, 205, 30, 205],
    [205, 205, 30, 5],
    [200, 200, 20, 0],
    [101, 101, 10, 1],
    [0, 0, 0, 0],
  ]);
});

test.each([
  [{ list: [1, "a", true, null] }, true],
  [[1, Number.NaN], false],
  [{ when: new Date(0) }, false],
  ["x".repeat(70_000), false],
])("state %# gets a snapshot only if it comes back from the store as it was", async (state, isStored) => {
  const { store, log } = open({ snapshotEvery: 1 });
  await log.append("s", eventsOf(1));
  await log.project<unknown, number>("s", { name: "p", initial: 0, apply: () => state });
  expect(store.texts.size).toBe(isStored ? 2 : 1);
});
