/** Which deletions, joins and imports of history are accepted, and which edits they write. */
import { expect, test } from "vitest";
import type { Steps } from "../../../../host/core/steps.ts";
import type { HistoryEdit } from "../../../../host/gateway/data/ingest/history-edit.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { openHistoryEdits } from "../../../../host/gateway/services/history-edits/history-edits.ts";
import { writeEntries } from "../../../../host/store/history/entries.ts";
import { History } from "../../../../host/store/history/history.ts";
import { seriesKey } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { countingRandom, FakeClock, fake, opened, range } from "../../../support/small-fakes.ts";

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const NOW = 1000 * DAY;
const AT = NOW - HOUR;

async function run<Result>(steps: Steps<Result>): Promise<Result> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value;
    await step.value;
  }
}

/** The device "new" has two readings of t. The device "old" has three, and the summary of an hour. */
async function open({ isSet = true, hasHoles = false, writeMs = 0 } = {}) {
  const [clock, state, edits] = [new FakeClock(NOW), memoryState(), [] as HistoryEdit[]];
  await state.transaction((transaction) => {
    writeEntries(transaction, seriesKey("new", "t"), [
      [AT, 1],
      [AT + 5, 2],
    ]);
    writeEntries(transaction, seriesKey("old", "t"), [
      [AT - 100 * DAY + 9, 3, { unitMs: HOUR, count: 4, min: 1, max: 5, sum: 9 }],
      [AT - 2, 7],
      [AT - 1, 8],
      [AT, 9],
    ]);
  });
  const valuesOf = (names: string[]) =>
    Object.fromEntries(names.map((name) => [name, { unit: "Cel", value: 0, timeMs: AT }]));
  const append = (body: object) => {
    clock.nowMs += writeMs;
    return edits.push(Object(body).edit);
  };
  const { service } = opened(
    openHistoryEdits(
      fake<GatewayHost>({
        clock,
        state,
        history: new History(),
        random: countingRandom(),
        timeZone: "UTC",
        log: { recordBytesMax: 1e6 },
        longReads: { run: run as never },
        time: { isSet },
        projection: { applied: 99, holes: { progress: hasHoles ? {} : undefined } },
        appender: { append, durable: async () => {} },
        row: (id) =>
          id === "none"
            ? undefined
            : { ...newRow(id), values: valuesOf(id === "full" ? range(256).map(String) : ["t"]) },
        queries: {
          device: () => ({
            metrics: [
              { name: "t", kind: "measurement" },
              { name: "e", kind: "counter" },
            ],
          }),
        },
      }),
    ),
  );
  return { service, edits };
}
const T = { device: "new", metric: "t" };

test("an import adds what is missing and not too old, in order", async () => {
  const { service, edits } = await open();
  const rows = [
    [NOW, 5],
    [AT, 9],
    [AT + 1, 4],
    [NOW - 730 * DAY - 1, 1],
    [NOW - 730 * DAY, 2],
    [0, 1],
  ];
  const outcome = { readings: 3, skipped: 1, expired: 2, firstMs: NOW - 730 * DAY, lastMs: NOW };
  expect([await service.import({ ...T, rows, dryRun: true }), edits]).toEqual([outcome, []]);
  expect(await service.import({ ...T, rows, unit: "°C" })).toEqual(outcome);
  expect(edits).toMatchObject([
    { entries: [[NOW - 730 * DAY, 2]], unit: "Cel", replaces: false },
    {
      entries: [
        [AT + 1, 4],
        [NOW, 5],
      ],
    },
  ]);
  expect([service.metrics("new"), service.metrics(undefined).metrics]).toEqual([
    { timeZone: "UTC", metrics: ["t"], units: { t: "Cel" } },
    [],
  ]);
});

test.each([
  ["t", 2, "Cel"],
  ["e", 3, "kW.h"],
])("an imported summary of %s ends with %i", async (metric, last, unit) => {
  const { service, edits } = await open();
  await service.import({
    ...T,
    metric,
    unit: metric === "e" ? "kWh" : "",
    resolution: "minute",
    rows: [
      [NOW - MINUTE, 2, 1, 3, 5],
      [NOW, 2, 3, 3, 1],
    ],
  });
  expect(edits).toMatchObject([
    {
      unit,
      entries: [
        [NOW - 1, last, { unitMs: MINUTE, count: 5, min: 1, max: 3, sum: 10 }],
        [NOW, last, { count: 1 }],
      ],
    },
  ]);
});

const hourly = (...row: number[]) => ({ resolution: "hour", rows: [[AT, ...row]] });

test.each<[object, string]>([
  [{ rows: [[-1, 1]] }, "not a time"],
  [{ rows: [[0.5, 1]] }, "not a time"],
  [{ rows: [[NOW + 1, 1]] }, "in the future"],
  [{ rows: [[AT, 1, 1, 1, 1]] }, "does not fit"],
  [hourly(1), "does not fit"],
  [hourly(1, 2, 1, 1), "does not fit"],
  [hourly(1, 1, 1, 1.5), "does not fit"],
  [hourly(1, 1, 1, 2 ** 24), "does not fit"],
  [hourly(1e308, 1, 1, 9), "does not fit"],
  [{ resolution: "hour", rows: [[AT + MINUTE, 1, 1, 1, 1]] }, "does not fit"],
  [{ unit: "W" }, "is in °C"],
  [{ metric: "constructor" }, "cannot be the name"],
  [{ metric: "a\n" }, "cannot be the name"],
  [{ device: "full" }, "256 metrics"],
  [{ device: "none" }, "No device"],
])("the import of row %# is refused", async (request, words) => {
  await expect((await open()).service.import({ ...T, rows: [], ...request })).rejects.toThrow(words);
});

test.each([
  [{ isSet: false }, "not set"],
  [{ hasHoles: true }, "still copying"],
])("with %j nothing is edited", async (options, words) => {
  await expect((await open(options)).service.import({ ...T, rows: [] })).rejects.toThrow(words);
});

test("a deletion replaces its whole range up to the present, but divides no summary", async () => {
  const { service, edits } = await open();
  const remove = (fromMs: number, toMs: number, metric = "t") =>
    service.delete({ device: "old", metric, fromMs, toMs });
  await expect(remove(5, 5)).rejects.toThrow("must end after");
  await expect(remove(0, 5, "x")).rejects.toThrow("Its metrics are: t.");
  for (const [fromMs, toMs] of [
    [AT - 100 * DAY + 1, NOW],
    [0, AT - 100 * DAY + 1],
  ] as const)
    await expect(remove(fromMs, toMs)).rejects.toThrow("Only a summary");
  expect(await remove(7, 2 * NOW)).toEqual({
    readings: 7,
    skipped: 0,
    expired: 0,
    firstMs: AT - 100 * DAY + 9,
    lastMs: AT,
  });
  expect([NOW + 1, ...edits.map(({ fromMs }) => fromMs)]).toEqual([...edits.map(({ toMs }) => toMs), 7]);
  expect(edits.every(({ replaces }) => replaces)).toBe(true);
});

test("a join brings the old series' readings from before the new one's first", async () => {
  const { service, edits } = await open();
  await expect(service.join({ ...T, oldDevice: "new" })).rejects.toThrow("are the same");
  await expect(service.join({ ...T, oldDevice: "old", oldMetric: "x" })).rejects.toThrow("no readings");
  expect([
    (await service.join({ ...T, oldDevice: "old", toMs: AT - 1, dryRun: true })).readings,
    (await service.join({ ...T, oldDevice: "old" })).readings,
  ]).toEqual([5, 6]);
  expect(edits.map(({ entries }) => entries.map(([, value]) => value))).toEqual([[7, 8], [3]]);
});

test("after ten seconds a request says where to go on", async () => {
  const { service, edits } = await open({ writeMs: 10_000 });
  const deleted = await service.delete({ device: "old", metric: "t", fromMs: 0, toMs: NOW });
  const joined = await service.join({ ...T, oldDevice: "old" });
  expect([deleted, joined]).toMatchObject([
    { readings: 3, restToMs: edits[0]?.fromMs },
    { readings: 2, restToMs: edits[0]?.fromMs },
  ]);
});
