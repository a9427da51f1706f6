/** Which readings a site adds to a fleet server that has others, and which gaps it reports. */
import { expect, test } from "vitest";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import {
  compareReadings,
  type ReadingsRound,
} from "../../../../../host/gateway/services/forwarding/comparison/readings.ts";
import { type Entry, writeEntries } from "../../../../../host/store/history/entries.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { seriesKey } from "../../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const HOUR = 3_600_000;
type Point = [timeMs: number, value: number];
interface Question {
  fromMs: number;
  toMs: number;
  hourMs: number;
  skip: number;
  points: number[][];
  gaps: number[][];
}

/** The span ends 100 ms into the sixth hour. The server's pages have two entries. */
async function compare(
  here: Entry[],
  there: Point[],
  { isUnlisted = false, hasGaps = false, nowMs = 6 * HOUR } = {},
) {
  const state = memoryState();
  await state.transaction((transaction) => writeEntries(transaction, seriesKey("d", "t"), here));
  const within = (fromMs: number, toMs: number) =>
    there.filter(([timeMs]) => timeMs >= fromMs && timeMs < toMs);
  const totalOf = (points: Point[]) => [points.length, points.reduce((sum, [, value]) => sum + value, 0)];
  const result = { added: [] as number[][], gaps: [] as number[][], isOpened: false };
  const answers: Record<string, (question: Question) => unknown> = {
    totals: ({ fromMs, toMs }) => [[...totalOf(within(fromMs, toMs)), hasGaps]],
    hours: ({ fromMs }) =>
      [...Map.groupBy(within(fromMs, 1e14), ([timeMs]) => timeMs - (timeMs % HOUR))]
        .map(([hourMs, points]) => [hourMs, ...totalOf(points)])
        .slice(0, 2),
    points: ({ hourMs, skip }) => (isUnlisted ? null : within(hourMs, hourMs + HOUR).slice(skip, skip + 2)),
    add: ({ points }) => result.added.push(...points),
    gaps: ({ gaps }) => gaps,
  };
  const row = { ...newRow("d"), values: { t: { value: 0, timeMs: 0, unit: "" } } };
  await compareReadings(
    fake<ReadingsRound>({
      host: {
        state,
        history: new History(),
        clock: new FakeClock(nowMs),
        row: () => row,
        projection: { rows: new Map([["d", row]]), namedClocks: new Map() },
      },
      talk: {
        ask: async (step, question) => answers[step]?.(Object(question)) as never,
        pages: (items) => (items.length > 0 ? [items] : []) as never,
        limitFor: () => 2,
        sleep: async () => {},
      },
      span: { fromMs: 0, toMs: 5 * HOUR + 100 },
      sinceMs: 0,
      delivered: async () => {},
      onAdded: () => {},
      onGaps: (_, gaps) =>
        void Object.assign(result, {
          isOpened: true,
          gaps: gaps.map(([hourMs, count]) => [hourMs / HOUR, count]),
        }),
    }),
  );
  return result;
}
const summary = (hour: number, count: number): Entry => [
  hour * HOUR + 9,
  1,
  { unitMs: HOUR, count, min: 1, max: 1, sum: count },
];
const ones = (hour: number, count: number) => range(count).map((at): Point => [hour * HOUR + at, 1]);
const EXPIRED = { nowMs: 99 * HOUR };

test("a series whose totals agree up to rounding is not opened, unless the server knows of gaps", async () => {
  const here: Entry[] = [
    [1, 0.1],
    [2, 0.2],
    [5 * HOUR + 99, 4],
    [5 * HOUR + 100, 5],
  ];
  const there: Point[] = [
    [1, 0.1 + 1e-12],
    [2, 0.2],
    [5 * HOUR + 99, 4],
  ];
  expect((await compare(here, there)).isOpened).toBe(false);
  expect(await compare(here, there, { hasGaps: true })).toEqual({ isOpened: true, added: [], gaps: [] });
});

test.each<[string, Entry[], Point[], Parameters<typeof compare>[2], number[][], number[][]]>([
  [
    "adds what is missing, with its copies",
    [
      [1, 1],
      [2, 2],
      [3, 3],
      [4, 4],
      [4, 4],
    ],
    [
      [1, 1],
      [2, 2],
      [3, 3],
      [4, 4],
    ],
    {},
    [[4, 4, 2]],
    [],
  ],
  [
    "reads all of the server's hours",
    range(4).map((at) => [at * HOUR, at]),
    range(3).map((at) => [at * HOUR, at]),
    {},
    [[3 * HOUR, 3, 1]],
    [],
  ],
  ["adds a reading whose value differs", [[1, 1]], [[1, 2]], {}, [[1, 1, 1]], []],
  [
    "adds nothing from after the span",
    [
      [5 * HOUR + 99, 1],
      [5 * HOUR + 100, 2],
    ],
    [],
    {},
    [[5 * HOUR + 99, 1, 1]],
    [],
  ],
  [
    "leaves the server's surplus alone",
    [[1, 1]],
    [
      [1, 1],
      [2, 2],
      [HOUR, 3],
    ],
    {},
    [],
    [],
  ],
  [
    "takes a reading a few seconds away for the same",
    [
      [HOUR - 1, 1],
      [HOUR - 1, 2],
    ],
    [[HOUR + 1, 1]],
    {},
    [[HOUR - 1, 2, 1]],
    [],
  ],
  [
    "reports a reading that the server has at another time",
    [
      [1, 1],
      [2, 2],
    ],
    [[2 * HOUR, 1]],
    {},
    [[2, 2, 1]],
    [[0, 1]],
  ],
  [
    "reports what only a summary has",
    [summary(1, 5), summary(3, 2)],
    ones(1, 3),
    EXPIRED,
    [],
    [
      [1, 2],
      [3, 2],
    ],
  ],
  [
    "lets a surplus next door make up for that",
    [summary(1, 5), summary(2, 1)],
    [...ones(1, 1), ...ones(2, 4)],
    EXPIRED,
    [],
    [[1, 1]],
  ],
  ["does not let a distant surplus do so", [summary(3, 2)], ones(0, 3), EXPIRED, [], [[3, 2]]],
  [
    "reports an hour that the server cannot list",
    [
      [1, 1],
      [2, 2],
    ],
    [[1, 1]],
    { isUnlisted: true },
    [],
    [[0, 1]],
  ],
  [
    "only reports while the server has a surplus that it cannot list",
    [
      [1, 1],
      [3 * HOUR, 2],
    ],
    [
      [1, 1],
      [2, 2],
      [3, 3],
    ],
    { isUnlisted: true },
    [],
    [[3, 1]],
  ],
])("the comparison %s", async (_, here, there, options, added, gaps) => {
  expect(await compare(here, there, options)).toEqual({ isOpened: true, added, gaps });
});
