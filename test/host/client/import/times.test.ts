/** The times, numbers and headers that a CSV file may have, and the line that each refusal names. */
import { expect, test } from "vitest";
import type { ImportOptions } from "../../../../host/client/import/options.ts";
import { readFile } from "../../../support/imported-file.ts";

const read = (text: string | Buffer, options: Partial<ImportOptions> = { device: "a" }) =>
  readFile(text, { timeZone: "Asia/Tokyo", ...options });
async function timesOf(texts: readonly string[], timeZone = "UTC") {
  const { series } = await read(`time;t\n${texts.map((text) => `${text};1`).join("\n")}`, {
    device: "a",
    timeZone,
  });
  return [...(series[0]?.times ?? [])];
}

test.each([
  ["2026-03-01", "2026-03-01T00:00Z"],
  ["1970-01-02", "1970-01-02T00:00Z"],
  ["2026-03-01 24:00", "2026-03-02T00:00Z"],
  ["2026-03-01 23:59:59,25", "2026-03-01T23:59:59.250Z"],
  ["2026-03-01 12:05 am", "2026-03-01T00:05Z"],
  ["2026-03-01 12:05 PM", "2026-03-01T12:05Z"],
  ["2026-03-01 10:00-03:30", "2026-03-01T13:30Z"],
  ["2026-03-01 10:00+01", "2026-03-01T09:00Z"],
  ["March 2, 2026", "2026-03-02T00:00Z"],
  ["2 Dec 26", "2026-12-02T00:00Z"],
  ["1.2.2026", "2026-02-01T00:00Z"],
  ["2/2/2026", "2026-02-02T00:00Z"],
  ["13/1/2026", "2026-01-13T00:00Z"],
  ["1/13/2026", "2026-01-13T00:00Z"],
  ["1700000000,5", "2023-11-14T22:13:20.500Z"],
  ["20260301T1430Z", "2026-03-01T14:30Z"],
  ["2026-03", "2026-03-01T00:00Z"],
  ["Sun, 1 Mar 2026 10:00 CEST", "2026-03-01T08:00Z"],
  ["1700000000001000", "2023-11-14T22:13:20.001Z"],
  ["1700000000001", "2023-11-14T22:13:20.001Z"],
])("%s is %s", async (text, time) => expect(await timesOf([text])).toEqual([Date.parse(time)]));

test.each([
  ["1970-01-01 23:59", "not a time"],
  ["2026-03-01 24:01", "not a time"],
  ["2026-03-01 10:60", "not a time"],
  ["2026-03-01 10:00:60", "not a time"],
  ["12/1/2026", "may begin with the day"],
  ["1/12/2026", "may begin with the day"],
])("%s is refused", (text, message) => expect(timesOf([text])).rejects.toThrow(message));

test("a later row decides the order of dates, and the days around a change of the clocks have their own offsets", async () => {
  expect((await timesOf(["1/2/2026", "1/13/2026"]))[0]).toBe(Date.parse("2026-01-02T00:00Z"));
  const days = [
    "2026-03-28 12:00",
    "2026-03-29 01:00",
    "2026-03-29 12:00",
    "2026-03-30 00:30",
    "2026-03-30 12:00Z",
  ];
  expect((await timesOf(days, "Europe/Berlin")).map((ms) => new Date(ms).toISOString().slice(8, 16))).toEqual(
    ["28T11:00", "29T00:00", "29T10:00", "29T22:30", "30T12:00"],
  );
  expect(await timesOf(["2026-04-05 00:00"], "Pacific/Auckland")).toEqual([Date.parse("2026-04-04T11:00Z")]);
});

test.each([
  ["time (UTC),t\n2026-03-01 10:00,1", "10:00"],
  ["Time GMT-3,t\n2026-03-01 10:00,1", "13:00"],
  ["clock,date,t\n10:00,2026-03-01,1", "01:00"],
  ["time,t,lasted\n2026-03-01 10:00,1,0:30", "01:00"],
  ["time,t\n# a remark\n2026-03-01 10:00,'1\ntime,t\n", "01:00"],
  [`${"title\n".repeat(298)}time,t\n2026-03-01 10:00,1`, "01:00"],
])("spelling %# has one reading", async (text, clock) => {
  expect((await read(text)).series).toMatchObject([
    { metric: "t", rows: [[Date.parse(`2026-03-01T${clock}Z`), 1]] },
  ]);
});

test("the first column can name the device or the metric, and only what is left out gets a note", async () => {
  const rowsOf = async (text: string) =>
    (await read(text, {})).series.map(({ device, metric, unit, rows }) => [
      device,
      metric,
      unit,
      rows.length,
    ]);
  expect(await rowsOf("device,time,t\na,2026-03-01,1\nb,2026-03-01,2")).toEqual([
    ["a", "t", "", 1],
    ["b", "t", "", 1],
  ]);
  expect(await rowsOf("metric,value,unit,device,time\nt,1,V,a,2026-03-01\nt,1,V,a,2026-03-02")).toEqual([
    ["a", "t", "V", 2],
  ]);
  const text = "id,time,t,word\n1,2026-03-01,1,x\n2,2026-03-02,n/a,x";
  expect((await read(text)).notes).toEqual([
    "Columns left out because they have no numbers: word.",
    "Columns left out because they have no readings: id.",
    "Cells left out because they have no value: 1.",
  ]);
  expect((await read("time,t\n2026-03-01,1.234")).notes).toEqual([]);
});

test.each<[string, string, Partial<ImportOptions>?]>([
  ["time,t\n2026-03-01,1", "no column device", {}],
  ["time,device,t\n2026-03-01,,1\n2026-03-02,a,1", "Line 2 lacks its device", {}],
  ["time,metric,value\n2026-03-01,,1\n2026-03-02,t,1", "Line 2 lacks its device or its metric"],
  ["time,metric,mean\n2026-03-01,t,1", "also needs value"],
  ["time,t\n2026-03-01,1", 'no column "u"', { device: "a", column: ["u"] }],
  ["time,t\n2026-03-01,five", "no column of numbers"],
  ["time,metric,mean,min,max,count\n2026-03-01 10:00:30,t,1,1,1,1", "not of minutes or hours"],
  ['time,t\n2026-03-01,1\n2026-03-02,"2', "Line 3 has a quotation mark"],
  [`${"title\n".repeat(299)}time,t\n2026-03-01,1`, "no table of readings"],
  ["Date;t\n46023,5;1\n46023,6;2", "such as 46023,5, are a spreadsheet's serial numbers"],
  ["time,t\n2026-03-01,1", "cannot be read as klingon", { encoding: "klingon" }],
])("file %# is refused", (text, message, options) => expect(read(text, options)).rejects.toThrow(message));
