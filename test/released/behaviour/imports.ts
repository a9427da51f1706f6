/** Draws the files of loggers with the options that import them, and notes which series a version reads from each. */
import { createHash } from "node:crypto";
import type { ImportOptions } from "../../../host/client/import/options.ts";
import type { SeededRandom } from "../../../host/simulation/machine/random.ts";
import { MINUTE, pick, START_MS } from "./cast.ts";
import type { Trace } from "./trace.ts";

export interface ImportedFile {
  readonly name: string;
  readonly text: string;
  readonly options: ImportOptions;
  /** The file has the rows of these sensors, if it is not one logger's. */
  readonly sensors: readonly string[];
}

/** Each row has a time and its value. */
export type ReadFile = (file: ImportedFile) => Promise<readonly { metric: string; rows: number[][] }[]>;

const FILES = 20;
export const ROWS = 24;
const SENSORS = ["attic", "cellar"];
const inThirds = (words: readonly string[]) => (row: number) => words[Math.floor((3 * row) / ROWS)];
/** These are the columns that a file may have beside its readings. */
const COLUMNS: Readonly<Record<string, (row: number) => string | number | undefined>> = {
  Location: inThirds(["depot", "truck", "shop"]),
  Name: inThirds(["Ann", "Bob", "Ann"]),
  Type: inThirds(["auto", "manual", "auto"]),
  Status: inThirds(["ok", "low", "ok"]),
  index: (row) => row % 6,
  Humidity: (row) => 40 + row,
  sensor: (row) => SENSORS[row % SENSORS.length],
};
/** Each rewrites an ISO time. */
const TIME_FORMS: readonly ((iso: string) => string)[] = [
  (iso) => iso,
  (iso) => iso.slice(0, 19).replace("T", " "),
  (iso) => String(Date.parse(iso) / 1000),
  (iso) => iso.replace(/^(\d+)-(\d+)-(\d+)T(.{5}).*/, "$3.$2.$1 $4"),
  (iso) => iso.replace(/^20(\d+)-(\d+)-(\d+)T(.{5}).*/, "$3.$2.$1 $4"),
  (iso) => iso.replace(/^(\d+)-(\d+)-(\d+)T(.{5}).*/, "$2/$3/$1 $4"),
];

export function drawImports(random: SeededRandom): readonly ImportedFile[] {
  return Array.from({ length: FILES }, (_, at) => drawFile(random, at + 1));
}

export async function playImports(files: readonly ImportedFile[], read: ReadFile): Promise<Trace> {
  const entries = [];
  for (const file of files) {
    const entry = { kind: "answer", device: file.name, atMs: 0 } as const;
    const series = await read(file).catch((error) => {
      if (error.code !== "REQUEST_INVALID") throw error;
    });
    if (series === undefined) entries.push({ ...entry, subject: "import", what: "refused" });
    for (const { metric, rows } of series ?? []) {
      const digest = createHash("sha256").update(JSON.stringify(rows)).digest("hex").slice(0, 8);
      entries.push({ ...entry, subject: `import of ${metric}`, what: `${rows.length} readings, ${digest}` });
    }
  }
  return entries;
}

function drawFile(random: SeededRandom, number: number): ImportedFile {
  const [heading, cellOf] = pick(random, Object.entries(COLUMNS));
  const sensors = heading === "sensor" ? SENSORS : [];
  const separator = pick(random, [",", ";", "\t"]);
  const mark = separator === "," ? "." : pick(random, [".", ","]);
  const timeOf = pick(random, TIME_FORMS);
  const stepMs = pick(random, [1, 15, 120]) * MINUTE;
  // From the 13th on, a date shows whether it begins with the month.
  const fromMs = START_MS + (8 + random.below(10)) * 1440 * MINUTE;
  const rows = Array.from({ length: ROWS }, (_, row) => [
    timeOf(new Date(fromMs + Math.floor(row / (sensors.length || 1)) * stepMs).toISOString()),
    (random.unit() * 30 - 5).toFixed(1).replace(".", mark),
    cellOf(row),
  ]);
  if (random.chance(0.3)) rows.reverse();
  const lines = [["time", pick(random, ["Temp", "Temp (°C)"]), heading], ...rows].map((cells) =>
    cells.join(separator),
  );
  const timeZone = pick(random, ["UTC", "Europe/Berlin"]);
  return {
    name: `file-${number}`,
    text: lines.join(pick(random, ["\n", "\r\n"])),
    options: { timeZone, device: "logger", ...(random.chance(0.5) && { column: ["Temp=temperature"] }) },
    sensors,
  };
}
