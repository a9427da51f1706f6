/** The import divides a log, or takes an order of dates, only as the rows and the options say. It names all that it leaves out. */
import { describe, expect, test } from "vitest";
import type { ImportOptions } from "../../../../host/client/import/options.ts";
import { readFile } from "../../../support/imported-file.ts";

type Options = Partial<ImportOptions>;

const START_MS = Date.UTC(2026, 2, 13);
const read = (text: string, options: Options = {}) =>
  readFile(text, { timeZone: "UTC", device: "box", nowMs: Date.UTC(2026, 5, 1), ...options });
const steadily = (at: number): number => 60 * at;

/** Returns a file of 24 rows. */
function log(header: string, cellsOf: (at: number) => unknown, secondsOf = steadily): string {
  const rowOf = (at: number): string =>
    `${new Date(START_MS + 1000 * secondsOf(at)).toISOString()},${cellsOf(at)}`;
  return [`time,${header}`, ...Array.from({ length: 24 }, (_, at) => rowOf(at))].join("\n");
}

describe("series", () => {
  const places = (names: string, heading = "Location", secondsOf = steadily): string =>
    log(`Temp,${heading}`, (at) => [3.5 + at, names[Math.floor((at * names.length) / 24)]], secondsOf);
  const TRIP = places("abc");
  const RENAMED = { column: ["Temp=temperature"] };

  test.each<[string, string, string, Options?]>([
    ["a logger that travels", TRIP, "temperature:24", RENAMED],
    ["one that returns", places("aba"), "Temp:24"],
    ["one without an interval", places("abc", "Name", (at) => at * at), "Temp:24"],
    ["its newest row first", places("abc", "Type", (at) => -at), "Temp:24"],
    ["a count of rows that begins again", places("1234".repeat(6), "index"), "Temp:24"],
    ["--series", TRIP, "a Temp:8 b Temp:8 c Temp:8", { series: ["Location"] }],
    ["a series that --column names", TRIP, "t:8", { column: ["b Temp=t"] }],
    ["a series that --unit names", TRIP, "a Temp:8 b Temp:8 c Temp:8", { unit: ["b=°C"] }],
    ["times that begin again", places("ab", "Location", (at) => at % 12), "a Temp:12 b Temp:12"],
    ["an earlier log below a later one", places("ab", "room", (at) => (at + 12) % 24), "a Temp:12 b Temp:12"],
    ["sensors that take turns", places("ab".repeat(12)), "a Temp:12 b Temp:12"],
    [
      "a sensor that seldom speaks",
      places("aaaaaaab".repeat(3), "sensor", (at) => 60 * (at - (at >> 3)) - (at % 8 === 7 ? 43 : 0)),
      "a Temp:21 b Temp:3",
    ],
    ["quantities", log("name,value", (at) => [at < 12 ? "t" : "rh", at]), "t:12 rh:12"],
  ])("%s", async (_, text, wanted, options) => {
    const { series } = await read(text, options);
    expect(series.map(({ metric, rows }) => `${metric}:${rows.length}`).join(" ")).toBe(wanted);
  });

  test("the notes say how to get the other result", async () => {
    expect((await read(TRIP, RENAMED)).notes.join()).toContain("add --series Location");
    expect((await read(places("ab".repeat(12)), RENAMED)).notes).toEqual([
      expect.stringMatching(/^No readings go to "temperature".*--where Location=a.*--ignore Location/),
    ]);
  });
});

test("each column is used or named", async () => {
  const cellsOf = (at: number) => [at, 1.5, 50, 1 + (at >> 3), "ok", "", "2026-01-01 10:00", "x", 7];
  const text = log("id,t,rh,channel,status,spare,installed,secret,", cellsOf);
  expect((await read(text, { column: ["t"], ignore: ["secret"] })).notes).toEqual([
    "Columns left out because they have no numbers: status.",
    "Columns left out because they have no readings: id, channel, spare, installed, column 10.",
    "Columns left out because --column does not choose them: rh.",
  ]);
  expect((await read(text, { column: ["channel"] })).series).toMatchObject([{ metric: "channel" }]);
});

test("a number that looks like a failure stops the import if it is far from the others, until an option decides", async () => {
  const text = log("fridge,rh,power", (at) => [
    ["-127.00", "85"][at] ?? 4 + (at % 2),
    80 + (at % 7),
    at === 0 ? -127 : 50 * at,
  ]);
  await expect(read(text)).rejects.toThrow(
    /^Readings of fridge that are -127, .*: 1\. .*--missing -127.*that are 85, /,
  );
  await expect(read(text, { missing: ["-127"] })).rejects.toThrow(
    /^Readings of fridge that are 85, .*--keep 85/,
  );
  expect((await read(text, { missing: ["-127"], keep: ["85.0"] })).series[0]?.rows).toHaveLength(23);
  await expect(read(log("dead", () => -127))).rejects.toThrow("-127");
});

describe("the order of dates", () => {
  /** A date with a plus has rows at several hours. */
  async function firstDayOf(dates: string, options?: Options, heading = "time"): Promise<string> {
    const rows = dates
      .split(" ")
      .flatMap((date) =>
        date.endsWith("+") ? [8, 12, 16].map((hour) => `${date.slice(0, -1)} ${hour}:00;1`) : `${date};1`,
      );
    const { series } = await read([`${heading};t`, ...rows].join("\n"), options);
    return new Date(series[0]?.times[0] ?? 0).toISOString().slice(0, 10);
  }

  test.each<[string, string, Options?, string?]>([
    ["22.04.26+ 23.04.26+ 24.04.26+", "2026-04-22"],
    ["22.04.26+", "2026-04-22"],
    ["25.04.21+ 26.04.21+", "2021-04-25"],
    ["01.01.24 01.02.24 01.03.24 01.01.26", "2024-01-01"],
    ["01.01.2026 01.02.2026 01.03.2026", "2026-01-01"],
    ["31.12.23 31.12.24", "2023-12-31"],
    ["26.04.22+ 26.04.23+", "2026-04-22", { dateOrder: "ymd" }],
    ["26.04.22+ 26.04.23+", "2022-04-26", { dateOrder: "dmy" }],
    ["26.04.22+ 26.04.23+", "2026-04-22", {}, "Date (YY.MM.DD)"],
  ])("%s begins on %s", async (dates, wanted, options, heading) => {
    expect(await firstDayOf(dates, options, heading)).toBe(wanted);
  });

  test.each([
    ["26.04.22+ 26.04.23+ 26.04.24+", "dmy or --date-order ymd"],
    ["22/04/24+ 22/04/25+", "dmy or --date-order ymd"],
    ["26-04-22 26-04-23", "dmy or --date-order ymd"],
    ["26.04.22+", "dmy or --date-order ymd"],
    ["26.04.30", "dmy or --date-order ymd"],
    ["03.01.2026+ 03.02.2026+", "dmy or --date-order mdy"],
  ])("%s has two orders that fit", async (dates, orders) => {
    await expect(firstDayOf(dates)).rejects.toThrow(`Add --date-order ${orders}.`);
  });
});
