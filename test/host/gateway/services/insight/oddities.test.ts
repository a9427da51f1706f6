/** Which readings a group of devices learns from, and how an odd device is described. */
import { expect, test, vi } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { odditiesOf } from "../../../../../host/gateway/services/insight/oddities.ts";
import type { Learning } from "../../../../../host/model/service/insight.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const NOW = 100_000_000;
const device = (id: string, values: Record<string, number>, more: Partial<DeviceRow> = {}): DeviceRow => ({
  ...newRow(id),
  app: "fan",
  ...more,
  values: Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, { value, unit: "W", timeMs: 0 }]),
  ),
});

async function judge(
  rows: DeviceRow[],
  { count = 64, firstMs = 0, odd = [] as Awaited<ReturnType<Learning["oddOnes"]>> } = {},
) {
  const oddOnes = vi.fn(async (_: Parameters<Learning["oddOnes"]>[0]) => odd);
  const reads: { device: string; toMs?: number | undefined; limit?: number | undefined }[] = [];
  const host = fake<GatewayHost>({
    clock: new FakeClock(NOW),
    projection: { rows: new Map(rows.map((row) => [row.id, row])) },
    meanings: { ofMetric: (_, metric) => ({ kind: metric === "energy" ? "counter" : "measurement" }) },
    queries: {
      history: (query) => {
        reads.push(query);
        const valueAt = (at: number) => ({ up: at, down: -at })[query.metric] ?? at % 2;
        return range(query.resolution === "raw" ? count : 0).map((at) => ({
          timeMs: firstMs + at * 1000,
          value: valueAt(at),
        }));
      },
    },
  });
  return {
    groups: await odditiesOf(host, fake<Learning>({ oddOnes })),
    asked: oddOnes.mock.calls[0]?.[0],
    reads,
  };
}

test("devices are grouped by their tags or else by their app, and the twelve largest groups count", async () => {
  const tags = range(13).map((at) => `t${at}`);
  const rows = [
    device("a", { p: 1 }, { tags }),
    device("b", { p: 1 }),
    device("c", { p: 1 }),
    device("d", {}),
    device("e", { p: 1 }, { isRemoved: true }),
  ];
  const { groups } = await judge(rows, { count: 0 });
  expect(groups.map(({ group, devices }) => `${group} ${devices}`)).toEqual([
    "app:fan 2",
    ...range(11).map((at) => `tag:t${at} 1`),
  ]);
});

test("a group learns from the measurements that most devices have, and that go up and down", async () => {
  const all = { energy: 1, up: 1, down: 1 };
  const rows = [
    device("a", { ...all, p: 1, half: 1, q: 2 }),
    device("b", { ...all, p: 3, half: 1, q: 4 }),
    device("c", { ...all, p: 5, q: 6 }),
    device("d", { ...all, p: 7 }),
  ];
  const { groups, asked } = await judge(rows);
  expect(groups).toEqual([{ group: "app:fan", devices: 4, metrics: ["p", "q"], learnt: 192, odd: [] }]);
  expect(asked?.asked).toEqual([
    [1, 2],
    [3, 4],
    [5, 6],
  ]);
  expect(asked?.learnt.slice(0, 2)).toEqual([
    [0, 0],
    [1, 1],
  ]);
});

test("nothing is learnt from fewer than 64 points, or without a metric", async () => {
  const learntOf = async (metric: string, count: number) =>
    (await judge([device("a", { [metric]: 1 })], { count })).groups[0]?.learnt;
  expect([await learntOf("p", 63), await learntOf("p", 64), await learntOf("up", 64)]).toEqual([0, 64, 0]);
});

test.each([
  [0, 600_000],
  [NOW - 400_000, 100_000],
])("with readings since %i, the last %i ms are not learnt", async (firstMs, newMs) => {
  const { reads } = await judge([device("a", { p: 1 })], { firstMs });
  expect(reads).toMatchObject([
    { fromMs: 0, toMs: NOW, limit: 2400 },
    { fromMs: 0, toMs: NOW - newMs - 1000, limit: 240 },
    { fromMs: 0, toMs: NOW - newMs - 3_600_000, limit: 168 },
  ]);
});

test.each([
  [16, 16],
  [17, 9],
])("of %i devices, the history of %i is read", async (count, read) => {
  const { reads } = await judge(
    range(count).map((at) => device(`d${at}`, { p: 1 })),
    { count: 2 },
  );
  expect(new Set(reads.map((one) => one.device)).size).toBe(read);
});

test("the twenty oddest devices come first, each with its reason", async () => {
  const odd = range(22).map((index) => ({ index, oddity: index, feature: 0, usual: [19, 20] as const }));
  const { groups } = await judge(
    range(22).map((at) => device(`d${at}`, { p: at })),
    { odd },
  );
  const combined = "Each reading is normal by itself, but their combination is unusual.";
  expect(groups[0]?.odd).toHaveLength(20);
  expect(groups[0]?.odd.slice(0, 4)).toEqual([
    {
      device: "d21",
      oddity: 21,
      why: "p is 21 W, while 90 % of the group's readings were between 19 and 20 W.",
    },
    { device: "d20", oddity: 20, why: combined },
    { device: "d19", oddity: 19, why: combined },
    { device: "d18", oddity: 18, why: expect.stringContaining("p is 18 W") },
  ]);
});
