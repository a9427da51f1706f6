/** However a report reads its history, its figures are those of the single readings. */
import { expect, test, vi } from "vitest";
import { medianOf } from "../../../../../host/gateway/services/consumption/pace.ts";
import { figuresOf } from "../../../../../host/gateway/services/reports/figures.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { History, type RawPoint } from "../../../../../host/store/history/history.ts";
import { DAY_MS } from "../../../../../host/store/history/streams.ts";
import { SummaryReader, summaryOfReading } from "../../../../../host/store/history/summaries.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";

const START = Date.parse("2026-03-01");
const DAYS = 60;
const SERIES = { device: "d", metric: "m" };
const nowMs = START + DAYS * DAY_MS;
/** These days begin within an hour of UTC, as those of India do. */
const periods = Array.from({ length: DAYS }, (_, at) => {
  const fromMs = START + at * DAY_MS + 1_800_000;
  return { name: String(at), fromMs, toMs: fromMs + DAY_MS };
});

async function compared(pauseMsOf: (random: ReturnType<typeof seededRandom>, at: number) => number) {
  const random = seededRandom(1);
  const readings: RawPoint[] = [];
  for (let timeMs = START; timeMs < nowMs; timeMs += pauseMsOf(random, readings.length))
    readings.push({ timeMs, value: random.below(400) / 4 });
  const [history, state] = [
    new History({ retentionMs: { raw: 99 * DAY_MS, minute: 99 * DAY_MS } }),
    memoryState(),
  ];
  await state.transaction((changes) =>
    history.appendAll(
      changes,
      readings.map((one) => ({ ...SERIES, ...one })),
    ),
  );
  const queries = vi.spyOn(history, "raw");
  const options = { periods, nowMs, above: 70, gapMinutes: 20 };
  const single = { hoursFrom: () => readings.map(summaryOfReading), partsOf: () => undefined };
  expect(figuresOf(new SummaryReader(history, state, { ...SERIES, nowMs }).forwards(), options)).toEqual(
    figuresOf(single, options),
  );
  return queries.mock.calls.length;
}

test("a reading every 15 minutes is read in few queries", async () => {
  expect(await compared(() => 900_000)).toBeLessThan(DAYS / 8);
});

test("bursts, slow stretches and gaps give the same figures too", async () => {
  await compared(
    (random, at) => 1 + random.below([500, 60_000, 1_500_000, 7_200_000][(at >> 8) % 4] as number),
  );
});

test("the median by selection is the one by sorting", () => {
  const random = seededRandom(1);
  for (let length = 0; length < 200; length += 1) {
    const numbers = Array.from({ length }, () =>
      random.below(400) === 0 ? Number.NaN : random.below(1 + length),
    );
    expect(medianOf(numbers)).toBe(
      Float64Array.from(numbers).sort()[(length - 1) >> 1] ?? Number.POSITIVE_INFINITY,
    );
  }
});
