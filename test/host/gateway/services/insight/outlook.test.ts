/** How a forecast is asked for and put into words, and which series get one. */
import { expect, test, vi } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { SavedLists } from "../../../../../host/gateway/data/state/saved-lists.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { Forecasts } from "../../../../../host/gateway/services/insight/forecasts.ts";
import { outlookOf, type Question } from "../../../../../host/gateway/services/insight/outlook.ts";
import type { Timed } from "../../../../../host/insight/even-steps.ts";
import type { Learning } from "../../../../../host/model/service/insight.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const series = (count: number, stepMs = MINUTE, valueAt = (at: number) => at + 1): Timed[] =>
  range(count).map((at) => ({ timeMs: at * stepMs, value: valueAt(at) }));

/** It forecasts a rise by 1 in each step, give or take 2. */
function learner() {
  const forecast = vi.fn(async ({ values, horizon }: Parameters<Learning["forecast"]>[0]) => {
    const ahead = (by: number) => range(horizon, (values.at(-1) ?? 0) + 1 + by);
    const errors = [
      { model: "drift", error: 1 },
      { model: "seasonal naive", error: 7 },
    ];
    return {
      values: ahead(0),
      low: ahead(-2),
      high: ahead(2),
      models: ["drift"],
      error: 1,
      errors,
      tested: 4,
    };
  });
  return { forecast, learning: fake<Learning>({ forecast: forecast as never }) };
}

async function ask(question: Partial<Question>) {
  const { forecast, learning } = learner();
  const outlook = await outlookOf(
    { part: "p", metric: "m", unit: "W", points: series(20), ...question },
    learning,
  );
  return { outlook, asked: forecast.mock.calls[0]?.[0] };
}

test("a limit that will be reached has three times, and a chart that ends soon after the latest", async () => {
  expect((await ask({ above: 30 })).outlook).toEqual({
    part: "p",
    metric: "m",
    unit: "W",
    limit: 30,
    verdict: "Up to 30 W in 10 min (8 min to 12 min).",
    method:
      "Forecast by drift, chosen from 2 models. In a test 4 min ahead its error was 1 W, compared with 7 W for simply repeating the past.",
    inMs: 10 * MINUTE,
    earliestMs: 8 * MINUTE,
    latestMs: 12 * MINUTE,
    chart: {
      nowMs: 19 * MINUTE,
      stepMs: MINUTE,
      past: range(20, 1),
      values: range(14, 21),
      low: range(14, 19),
      high: range(14, 23),
    },
  });
});

test.each([
  [{}, "In 5 min: 25 W (23 W to 27 W).", 5],
  [{ above: 20 }, "Up to 20 W already.", 6],
  [{ below: 20, event: "Empty" }, "Empty already.", 50],
  [{ above: 70 }, "Up to 70 W in 50 min (48 min to over 50 min).", 50],
  [{ above: 71 }, "Up to 71 W: unlikely, in 49 min at the earliest.", 50],
  [{ below: 2e6, unit: "By", points: series(20, MINUTE, () => 9e6) }, "Down to 2 MB: not within 50 min.", 50],
  [{ points: series(9) }, "Too few values for a forecast yet: 9 of the 10 needed.", undefined],
  [{ points: series(11, MINUTE, (at) => (at ? 1 : Number.NaN)) }, "In 2 min: 3 W (1 W to 5 W).", 2],
  [{ points: [] }, "Too few values for a forecast yet: 0 of the 10 needed.", undefined],
])("the verdict of question %# is in plain words", async (question, verdict, shown) => {
  const { outlook } = await ask(question);
  expect([outlook.verdict, outlook.chart?.values.length]).toEqual([verdict, shown]);
});

test.each([
  [20, 5000, 5000, 1],
  [20, 10_000, 10_000, 1],
  [401, 5000, 5000, 1],
  [402, 5000, 10_000, 1],
  [20, 10 * MINUTE, 10 * MINUTE, 1],
  [72, HOUR, HOUR, 1],
  [73, HOUR, HOUR, 24],
  [13, 6 * HOUR, 6 * HOUR, 4],
  [22, DAY, DAY, 7],
  [22, 2 * DAY, DAY, 7],
])(
  "%i readings that are %i ms apart have steps of %i ms and a season of %i",
  async (count, apartMs, stepMs, season) => {
    const { outlook, asked } = await ask({ points: series(count, apartMs) });
    expect([outlook.chart?.stepMs, asked?.season]).toEqual([stepMs, season]);
  },
);

test("only 400 days count, and only what cannot be negative has a floor", async () => {
  expect((await ask({ points: series(405, DAY) })).asked?.values).toHaveLength(400);
  const floorOf = async (unit: string, first: number) =>
    (await ask({ unit, points: series(20, MINUTE, (at) => at + first) })).asked?.floor;
  expect([await floorOf("%", 0), await floorOf("%", -1), await floorOf("W", 0)]).toEqual([
    0,
    undefined,
    undefined,
  ]);
});

function site(rows: Partial<DeviceRow>[], history: (resolution?: string) => Timed[] = () => []) {
  const clock = new FakeClock(DAY);
  const all = new Map(rows.map((row, at) => [`d${at}`, { ...newRow(`d${at}`), ...row }]));
  const host = fake<GatewayHost>({
    clock,
    site: "lab",
    ownership: { state: () => undefined },
    projection: { rows: all },
    row: (id) => all.get(id),
    queries: { history: ({ resolution }) => history(resolution) },
  });
  const lists = new SavedLists<Timed>(memoryState(), "");
  return { clock, lists, forecasts: new Forecasts(host, lists, learner().learning) };
}
const battery = (value: number, unit = "%") => ({ values: { battery: { value, unit, timeMs: 0 } } });

test("the outlook has the disk and the three lowest batteries", async () => {
  const { forecasts } = site([
    battery(50),
    battery(1, "V"),
    { ...battery(2), isRemoved: true },
    battery(9),
    battery(70),
    battery(20),
  ]);
  expect((await forecasts.outlook()).map(({ part }) => part)).toEqual([
    "device:d3",
    "device:d5",
    "device:d0",
  ]);
  forecasts.sampleDisk(() => 5);
  expect((await forecasts.outlook())[0]).toMatchObject({ part: "box:lab", metric: "free disk", unit: "By" });
});

test.each([
  [20, 30],
  [21, 12],
])("after a rise by %i points, %i readings of a battery count", async (rise, count) => {
  const { forecasts } = site([battery(50)], () => series(30, MINUTE, (at) => (at < 18 ? 40 : 40 + rise)));
  const [outlook] = await forecasts.outlook();
  expect([outlook?.chart?.past.length, outlook?.limit]).toEqual([count, 5]);
});

test.each([
  [48, 60, 48],
  [47, 48, 48],
  [47, 47, 20],
])("of %i hours and %i minutes, %i values are taken", async (hour, minute, count) => {
  const { forecasts } = site([battery(1)], (resolution) =>
    series(resolution === "hour" ? hour : resolution === "minute" ? minute : 20),
  );
  const { chart, unit } = await forecasts.forecast({ device: "d0", metric: "battery", above: 99 });
  expect([chart?.past.length, unit]).toEqual([count, "%"]);
});

test("a forecast needs a known metric, and at most one limit", async () => {
  const { forecasts } = site([battery(1)]);
  await expect(forecasts.forecast({ device: "d0", metric: "x" })).rejects.toThrow("it has battery");
  await expect(forecasts.forecast({ device: "d0", metric: "battery", above: 1, below: 0 })).rejects.toThrow(
    "one limit",
  );
});

test("the wear of flash is that of the board that writes most", async () => {
  const board = (flashWrites: number, upMs = DAY) =>
    fake<DeviceRow>({
      resources: { flashWrites, timeMs: 500 + upMs },
      boots: [{ originMs: 0 }, { originMs: 500 }],
    });
  const wearOf = (...rows: DeviceRow[]) => site(rows).forecasts.outlook();
  expect(await wearOf(board(10), board(99, 0), fake<DeviceRow>({}))).toEqual([]);
  expect(await wearOf(board(11), board(400_000), board(12))).toEqual([
    {
      part: "device:d1",
      metric: "flash writes",
      unit: "1",
      inMs: 100 * DAY,
      verdict: "At this rate, a new flash chip would wear out in 100 days.",
      method: "Based on 400000 writes in the 24 h since the board booted.",
    },
  ]);
  expect((await wearOf(board(11)))[0]?.verdict).toContain("9963 years");
});

test("samples of the disk are thinned out, and those that are too old or from the future go", () => {
  const { forecasts, clock, lists } = site([]);
  const sample = (minutes: number, value?: number) => {
    clock.nowMs = minutes * 60_000;
    forecasts.sampleDisk(() => value);
    return lists.get("disk").map((one) => one.value);
  };
  expect(sample(0)).toEqual([]);
  expect([sample(0, 0), sample(0.5, -1)]).toEqual([[0], [0]]);
  for (const at of range(799).slice(1)) sample(at, at);
  expect(sample(798.5, -1)).toHaveLength(799);
  expect(sample(799, 799)).toHaveLength(800);
  expect(sample(800, 800)).toEqual(range(401).map((at) => 2 * at));
  expect(sample(4, 9)).toEqual([0, 2, 9]);
  expect(sample((180 * DAY) / 60_000 + 2, 7)).toEqual([9, 7]);
});
