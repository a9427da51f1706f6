/** CSV files as spreadsheets, loggers and `tardi export` write them. */
import { expect, test } from "vitest";
import type { ImportOptions } from "../../../../host/client/import/options.ts";
import { TEXT_FORMATS } from "../../../../host/observe/history-text.ts";
import { readFile } from "../../../support/imported-file.ts";

const TIME_MS = Date.parse("2026-03-13T13:00Z");
const read = async (text: string | Buffer, options: Partial<ImportOptions> = {}) =>
  (await readFile(text, { timeZone: "Europe/Berlin", device: "a", ...options })).series;

test.each([
  "time,Kühl (°C)\n2026-03-13T13:00:00Z,-1234.5",
  'No.,"Time, GMT+02:00",Kühl [°C],note\r1,3/13/26 3:00 PM,"-1,234.5",ok\r',
  "time,Kühl (°C)\n2026-03-13T13:00:00Z,-1234.5\n\0\0\0\n2026-03-13T13:01:00Z,ovf\n\0\0",
  "time|Kühl (°C)\n1773406800|−1234.5\n1773406860000|n/a",
  "\uFEFFsep=;\r\nLogger 7;;\r\n\r\nDatum;Zeit;Kühl (°C)\r\n13.03.2026;14:00:00;-1.234,5\r\n;;\r\n",
  "time\tKühl (°C)\n13-Mar-2026 14:00\t-1234,5\n",
])("spelling %# gives the same reading", async (text) => {
  expect(await read(text)).toMatchObject([
    { device: "a", metric: "Kühl", unit: "Cel", resolution: "raw", rows: [[TIME_MS, -1234.5]] },
  ]);
});

const csvOf = (name: string): string => `time,${name}\n2026-03-13T13:00Z,1`;

test.each([
  ["windows-1252", "Kühl", Buffer.from(csvOf("Kühl"), "latin1")],
  ["utf-16le", "Kühl", Buffer.from(`\uFEFF${csvOf("Kühl")}`, "utf16le")],
  // Without a mark, these bytes are valid UTF-8.
  ["utf-16le", "Жар", Buffer.from(csvOf("Жар"), "utf16le")],
  ["utf-16be", "Жар", Buffer.from(csvOf("Жар"), "utf16le").swap16()],
])("a file in %s is refused, unless that encoding is named (%#)", async (encoding, metric, bytes) => {
  await expect(read(bytes, { file: "a.csv" })).rejects.toThrow(/^a.csv cannot be read as UTF-8.*--encoding/);
  expect(await read(bytes, { encoding })).toMatchObject([{ metric }]);
});

test.each(["raw", "minute", "hour"] as const)("an export by %s is read back", async (resolution) => {
  const timeMs = TIME_MS + (resolution === "hour" ? 0 : 60_000);
  const { header, lines } = TEXT_FORMATS.csv;
  const text =
    header(resolution) +
    lines({ device: "a", metric: "-x,y" }, resolution, [{ timeMs, sum: 2.468, count: 2, min: 1, max: 2 }]);
  expect(await read(text)).toMatchObject([
    { metric: "-x,y", resolution, rows: [resolution === "raw" ? [timeMs, 2.468] : [timeMs, 1.234, 1, 2, 2]] },
  ]);
});

test.each([
  [["1:00", "2:00", "2:00", "3:00"], 60],
  [["1:30", "2:00", "2:30", "2:00", "2:30", "3:00"], 30],
])("the rows' order divides the hour that repeats: %j", async (clocks, minutes) => {
  const lines = clocks.map((clock, at) => `2026-10-25 ${clock},${at}`);
  const rows = clocks.map((_, at) => [Date.parse("2026-10-25T00:00Z") + (at - 1) * minutes * 60_000, at]);
  for (const order of [lines, lines.toReversed()])
    expect((await read(`time,t\n${order.join("\n")}`))[0]?.rows).toEqual(rows);
});

test.each([
  ["time,t\n01/02/2026 10:00,1", /Line 2.*--date-order/],
  ["time;t\n2026-01-02;1,234", /Line 2.*--decimal/],
  ["time;t\n2026-01-02;1,5\n2026-01-03;1.5", /Line 3.*decimal comma/],
  ["time,t\n2026-01-02,1,5", /Line 2 has more cells/],
  ["time,t\n2026-02-30,1", /Line 2.*not a time/],
  ["time,t\n2026-03-29 02:30,1", /does not exist in Europe/],
  ["time,t\n2026-03-29 01:00,1\n2026-03-29 02:00,1", /Line 3.*does not exist/],
  ["time,t\n2026-03-29 01:45,1\n2026-03-29 02:00,1\n2026-03-29 02:15,1", /Line 4.*does not exist/],
  ["time,t\n2026-10-25 02:30,1", /occurred twice/],
  ["time,device,t\n2026-01-02,a,1\n2026-01-02,b,1", /several devices/],
  ["time,metric,mean,min,max,count\n2026-01-02,t,1,1,1,1", /not of minutes or hours/],
  ["2026-01-02,1\n2026-01-03,2", /needs a header/],
  ["PK\u0003\u0004", /workbook/],
])("%j is refused with its cause", async (text, message) => {
  await expect(read(text)).rejects.toThrow(message);
});

test("options decide what the file leaves open", async () => {
  const options = { dateOrder: "mdy", decimal: "comma", timeZone: "UTC", column: ["t=inside"] } as const;
  expect(await read("time;T;U\n01/02/2026;1,234;5", options)).toMatchObject([
    { metric: "inside", rows: [[Date.UTC(2026, 0, 2), 1.234]] },
  ]);
});
