/** The text of an export, and the requests that it refuses. */
import { expect, test } from "vitest";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { codeOf } from "../../../../host/gateway/data/state/state-codes.ts";
import { exportHistory } from "../../../../host/server/export/export.ts";
import { chooseSeries } from "../../../../host/server/export/find-series.ts";
import { allStates, statePages } from "../../../../host/server/export/state-export.ts";
import { History } from "../../../../host/store/history/history.ts";
import { seriesOfState } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { standIn } from "../../../support/stand-in.ts";

async function exported(format: "csv" | "influx" | "xlsx", fromMs: number, site?: string) {
  const state = memoryState();
  const changes = [
    [1000, true],
    [3000, '=a"'],
    [3000, 2.5],
    [4000, Number.NaN],
  ] as const;
  const readings = changes.map(([timeMs, value]) => ({
    device: "d",
    metric: seriesOfState("door"),
    timeMs,
    value: codeOf(value),
  }));
  await state.transaction((transaction) => void new History().appendAll(transaction, readings));
  const devices = new Map([["d", { ...newRow("d"), stateWords: { door: ['=a"'] } }]]);
  const queries = allStates(devices).map((series) => ({ ...series, fromMs, toMs: 9000, site }));
  const pages = await Array.fromAsync(statePages(queries, { devices, reader: () => state }, format));
  return { text: pages.map(({ text }) => text).join(""), rows: pages.map(({ rows }) => rows) };
}

test("a state's export begins with the value that it had, if it had one and that did not change then", async () => {
  const counts = await Promise.all(
    [0, 2000, 3000, 5000].map(async (fromMs) => (await exported("xlsx", fromMs)).rows),
  );
  expect(counts).toEqual([
    [0, 4],
    [0, 4],
    [0, 3],
    [0, 0],
  ]);
});

test("the line protocol keeps the changes of one millisecond apart, and has a field for each type", async () => {
  expect((await exported("influx", 2000, "s")).text.split("state,device=d,site=s,state=door ")).toEqual([
    "",
    "value=1 2000000000\n",
    'text="=a\\"" 3000000000\n',
    "value=2.5 3000000001\n",
    "unknown=true 4000000000\n",
  ]);
});

test("a spreadsheet takes no state for a formula", async () => {
  expect((await exported("csv", 3000)).text.split("\r\n").slice(0, 2)).toEqual([
    "\uFEFFtime,device,state,value",
    `1970-01-01T00:00:03.000Z,d,door,"'=a"""`,
  ]);
});

test.each([
  [{}, { fromMs: 5, toMs: 5 }, "--to must be after --from"],
  [{ site: "s" }, {}, "--site needs --format influx"],
  [{ site: "s", format: "influx", markEstimates: true }, { fromMs: 5, toMs: 6 }, "holds no history"],
  [{ resolution: "hour" }, { toMs: 1 }, "holds no history"],
])("an export with %j over %j fails: %s", async (options, range, words) => {
  await expect(
    exportHistory(
      "out",
      standIn({ data: folderWith(), format: "csv", resolution: "raw", ...options }),
      range,
    ),
  ).rejects.toThrow(words);
});

test("series are chosen by device and then by metric, and a wrong name is explained", () => {
  const all = ["a t", "a h", "b t"].map((one) => ({ device: one.slice(0, 1), metric: one.slice(2) }));
  const choose = (options: object) =>
    chooseSeries(all, options, {
      states: [
        { device: "c", metric: "door" },
        { device: "d", metric: "lid" },
      ],
    });
  expect([choose({}), choose({ metric: ["t"] }), choose({ device: ["a"], metric: ["h"] })]).toEqual([
    all,
    [all[0], all[2]],
    [all[1]],
  ]);
  expect(() => choose({ device: ["b"], metric: ["h"] })).toThrow(
    'the metric "h". Some that have history: t.',
  );
  expect(() => choose({ metric: ["door"] })).toThrow("is a state. Export it with --states door");
  expect(() => choose({ device: ["c"] })).toThrow("has only states");
});
