/** Every numeric series over time in `@observablehq/sample-datasets`, and those of the anomaly benchmark. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import Papa from "papaparse";
import { type PublicData, publicData } from "../../test/support/public-data.ts";

export const NAB: PublicData = publicData("nab");

export interface SampleSeries {
  readonly name: string;
  readonly values: readonly number[];
  readonly season: number;
  readonly horizon: number;
}

type Row = Readonly<Record<string, string>>;

export function rowsOf(file: string | URL): readonly Row[] {
  return Papa.parse<Row>(readFileSync(file, "utf8"), { header: true, skipEmptyLines: true }).data;
}

/** The other tables of the package have no time in them. */
const TABLES = [
  {
    file: "aapl",
    time: "Date",
    by: "",
    season: 5,
    horizon: 10,
    columns: ["Open", "High", "Low", "Close", "Adj Close", "Volume"],
  },
  { file: "industries", time: "date", by: "industry", season: 12, horizon: 3, columns: ["unemployed"] },
  {
    file: "pizza",
    time: "order_date",
    by: "category",
    season: 7,
    horizon: 14,
    columns: ["orders", "revenue"],
  },
  {
    file: "weather",
    time: "date",
    by: "location",
    season: 365,
    horizon: 14,
    columns: ["precipitation", "temp_max", "temp_min", "wind"],
  },
] as const;

export function sampleSeries(): readonly SampleSeries[] {
  const tables = TABLES.flatMap(({ file, time, by, columns, season, horizon }) => {
    const rows = rowsOf(new URL(import.meta.resolve(`@observablehq/sample-datasets/${file}.csv`)));
    return [...Map.groupBy(rows, (row) => row[by] ?? "")].flatMap(([group, own]) =>
      columns.map((column) => {
        const values = [...Map.groupBy(own, (row) => row[time]).values()].map((same) => sumOf(same, column));
        return { name: [file, group, column].filter(Boolean).join(" "), values, season, horizon };
      }),
    );
  });
  const files = NAB.isThere ? readdirSync(NAB.path).filter((name) => name.endsWith(".csv")) : [];
  const sensors = files.map((name) => {
    const hours = Map.groupBy(rowsOf(join(NAB.path, name)), (row) => row.timestamp?.slice(0, 13));
    const values = [...hours.values()].map((same) => sumOf(same, "value") / same.length);
    return { name, values, season: 24, horizon: 24 };
  });
  return [...tables, ...sensors];
}

function sumOf(rows: readonly Row[], column: string): number {
  return rows.reduce((sum, row) => sum + Number(row[column]), 0);
}
