// @module-tag slow

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import papaparse from "papaparse";
import { readSheet } from "read-excel-file/node";
import { afterAll, expect, test } from "vitest";
import { exportCommand } from "../../../host/cli/export/export-command.ts";
import { DEVICE_PREFIX, encodeJson } from "../../../host/gateway/data/state/checkpoint.ts";
import { newRow } from "../../../host/gateway/data/state/device-row.ts";
import { TEXT_FORMATS } from "../../../host/observe/history-text.ts";
import { History } from "../../../host/store/history/history.ts";
import { allSeries } from "../../../host/store/history/series.ts";
import { openLmdbState } from "../../../host/store/lmdb-state.ts";
import { MAIN, run } from "../../support/processes.ts";

const START_MS = Date.UTC(2026, 0, 1);
const ODD = '=SUM(A1),"°C"/x';
const data = mkdtempSync(join(tmpdir(), "tardigrade-export-"));
const file = join(data, "out");
// Open for writing all along, as in a running gateway.
const state = await openLmdbState({ path: join(data, "state") });
afterAll(async () => {
  await state.close();
  rmSync(data, { recursive: true });
});
const series = (device: string, metric: string, length: number) =>
  Array.from({ length }, (_, n) => ({ device, metric, timeMs: START_MS + n * 10_000, value: n - 1 }));
const readings = [
  ...series("cellar", "level", 50_100),
  ...series("attic", ODD, 3),
  ...series("shed", "t", 720),
];
await state.transaction((transaction) => new History().appendAll(transaction, readings));

async function exported(...args: string[]) {
  const ran = await run(process.execPath, [MAIN, "export", file, "--data", data, ...args]);
  expect(ran.code, ran.stderr).toBe(0);
  return readFileSync(file, "utf8");
}

test("each reading is a row, across pages and threads, and a name stays text", async () => {
  const [head, ...rows] = papaparse.parse<string[]>((await exported("--resolution", "raw")).trim()).data;
  expect(head).toEqual(["time", "device", "metric", "value"]);
  const expected = readings.map(({ timeMs, device, metric, value }) =>
    [new Date(timeMs).toISOString(), device, metric === ODD ? `'${ODD}` : metric, value].join(),
  );
  expect(rows.map(String).sort().join("\n")).toBe(expected.sort().join("\n"));
});

test("a file that ends in .xlsx is a workbook with numbers and local times", async () => {
  const workbook = join(data, "out.XLSX");
  const config = join(data, "site.yaml");
  writeFileSync(config, JSON.stringify({ data, timeZone: "Asia/Kolkata" }));
  const ran = await run(process.execPath, [
    MAIN,
    "export",
    workbook,
    "--config",
    config,
    "--device",
    "attic",
    "--threads",
    "1",
  ]);
  expect(ran.code, ran.stderr).toBe(0);
  const [head, [time, ...cells] = []] = await readSheet(workbook);
  expect(head?.join()).toBe("time,device,metric,mean,min,max,count,utc_offset_hours");
  expect(Number(time)).toBeCloseTo(Date.parse("2026-01-01T05:30Z"), -1);
  expect(cells).toEqual(["attic", ODD, 0, -1, 1, 3, 5.5]);
});

test("one device's hours in line protocol", async () => {
  expect(await exported("--format", "influx", "--device", "shed", "--from", "2026-01-01 01:00Z")).toBe(
    "reading_hour,device=shed,metric=t mean=538.5,min=359,max=718,count=360i 1767229200000000000\n",
  );
});

test("line protocol: a name stays one tag, and what is no number is left out", () => {
  const points = [2, Number.NaN].map((sum) => ({ timeMs: 1, count: 1, sum, min: sum, max: sum, last: sum }));
  expect(TEXT_FORMATS.influx.lines({ device: "a", metric: "x y,z=1\n\\" }, "raw", points)).toEqual([
    "reading,device=a,metric=x\\ y\\,z\\=1__ value=2 1000000\n",
  ]);
});

test("line protocol: sites and the readings of one millisecond stay apart", async () => {
  const row = { ...newRow("shed"), values: { t: { value: 1, timeMs: 1, unit: "Cel" } } };
  await state.transaction((changes) => changes.put(`${DEVICE_PREFIX}shed`, encodeJson(row)));
  expect(await exported("--format", "influx", "--device", "shed", "--site", "north")).toMatch(
    /^reading_hour,device=shed,metric=t,site=north mean=\S+,unit="Cel" /,
  );
  const points = [1, 1, 2].map((timeMs) => ({ timeMs, count: 1, sum: 5, min: 5, max: 5, last: 5 }));
  const lines = TEXT_FORMATS.influx.lines({ device: "a", metric: "m" }, "raw", points);
  expect(lines.map((line) => Number(line.split(" ")[2]))).toEqual([1_000_000, 1_000_001, 2_000_000]);
});

test("series of format 1 are found too", async () => {
  await state.transaction((changes) => changes.put("history/hour/0000490000/old/a%20b", new Uint8Array(40)));
  expect(allSeries(state)).toContainEqual({ device: "old", metric: "a b" });
});

test.each([
  [{ device: ["Shed"] }, /no history for the device "Shed".*attic, cellar/],
  [{ from: "2026-02-01", to: "2026-01-01" }, /--to must be after/],
  [{ data: join(data, "none") }, /holds no history/],
])("%o is refused with its cause", async (wrong, message) => {
  await expect(
    exportCommand(file, { data, resolution: "raw", format: "csv", threads: 1, ...wrong }),
  ).rejects.toThrow(message);
});
