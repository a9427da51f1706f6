/** What a report and a raw export cost for a year of readings, one every 15 minutes. */
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { crc32 } from "node:zlib";
import { connectAsync } from "mqtt";
import { nodeDisk } from "../../host/io/disk.ts";
import type { ReportPage } from "../../host/model/service/reports.ts";
import type * as historyFiles from "../../host/store/files/history-files.ts";
import type * as schedule from "../../host/store/files/schedule.ts";
import type * as history from "../../host/store/history/history.ts";
import { DAY_MS } from "../../host/store/history/streams.ts";
import type * as lmdb from "../../host/store/lmdb-state.ts";
import { METRICS, valuesOf } from "../steady/values.ts";
import { type GatewayProcess, startGateway } from "../support/gateway-process.ts";
import { cpuMsDuring, type Measurements, measureExport, untilQuiet } from "./cost.ts";

const READINGS_A_DAY = 96;
const METRICS_OF_DEVICE = 3;
const FIELDS = METRICS.slice(0, METRICS_OF_DEVICE).map(({ name }) => ({ path: name, metric: name }));
const CONFIG = [
  "timeZone: Europe/Berlin",
  `plain: ${JSON.stringify({ rules: [{ family: "s", topic: "s/{device}", fields: FIELDS }] })}`,
  "store: { history: { rawDays: 400, minuteDays: 400 } }",
];

export interface Year {
  /** The folder of the stopped gateway that has the history. */
  readonly folder: string;
  readonly devices: number;
  readonly days: number;
  /** The history ends at this midnight of UTC. */
  readonly endMs: number;
}

/** Works on a copy of the year in `folder`. */
export async function measureYear(cli: string, folder: string, year: Year): Promise<Measurements> {
  const { devices, days, endMs } = year;
  cpSync(year.folder, folder, { recursive: true });
  const gateway = await startGateway({ cli, folder, config: CONFIG });
  await using _gateway = { [Symbol.asyncDispose]: () => gateway.child.kill() };
  await untilQuiet(gateway.child);
  const [from, to] = [endMs - days * DAY_MS, endMs - 2 * DAY_MS].map((ms) =>
    new Date(ms).toISOString().slice(0, 10),
  );
  const range = `from=${from}&to=${to}&by=month`;
  const measured: Measurements = {};
  for (const [count, query] of [
    [METRICS_OF_DEVICE, `${range}&target=s-0`],
    [METRICS_OF_DEVICE * devices, range],
  ] as const) {
    let checksum = 0;
    const report = async (): Promise<void> => {
      checksum = await readReport(gateway, query);
    };
    const value = (await cpuMsDuring(gateway.child, report)) / 1000;
    measured[`a report of ${count} series`] = { unit: "s of CPU", value, checksum };
  }
  const rows = (devices * METRICS_OF_DEVICE * days * READINGS_A_DAY).toLocaleString("en");
  const until = ["--to", new Date(endMs - DAY_MS).toISOString().slice(0, 10)];
  return { ...measured, ...(await measureExport(`an export of ${rows} rows`, cli, gateway, until)) };
}

/** Reads all pages, and returns the checksum of their rows. */
async function readReport({ httpPort }: GatewayProcess, query: string): Promise<number> {
  let checksum = 0;
  for (let after: string | undefined = ""; after !== undefined;) {
    const more = after && `&after=${encodeURIComponent(after)}`;
    const response = await fetch(`http://127.0.0.1:${httpPort}/api/report?${query}${more}`);
    if (!response.ok) throw new Error(await response.text());
    const page = (await response.json()) as ReportPage;
    // Version 0.7.0 does not cut the last month at the end of the range.
    const rows = page.series.flatMap((series) => series.rows.slice(0, -1));
    for (const { count, mean, timeWeightedMean, min, max, coveredMs } of rows)
      checksum = crc32(String([count, mean, timeWeightedMean, min, max, coveredMs]), checksum);
    after = page.next;
  }
  return checksum;
}

/** Writes the history with the code of the release in `root`, because an import would take longer than all else. */
export async function fillYear(root: string, { folder, devices, days, endMs }: Year): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const valuesAt = (device: number, round: number) => valuesOf(device, round, METRICS_OF_DEVICE);
  const gateway = await startGateway({ cli: join(root, "dist/cli.js"), folder, config: CONFIG });
  try {
    const client = await connectAsync(`mqtt://127.0.0.1:${gateway.port}`);
    for (let device = 0; device < devices; device += 1)
      client.publish(`s/${device}`, JSON.stringify(Object.fromEntries(valuesAt(device, 0))));
    await gateway.settled(devices * METRICS_OF_DEVICE);
    await client.endAsync();
  } finally {
    await gateway.child.stop();
  }
  const load = (file: string): Promise<unknown> => import(pathToFileURL(join(root, "host/store", file)).href);
  const { History } = (await load("history/history.ts")) as typeof history;
  const { openLmdbState } = (await load("lmdb-state.ts")) as typeof lmdb;
  const { HistoryFiles } = (await load("files/history-files.ts")) as typeof historyFiles;
  const { duePeriods } = (await load("files/schedule.ts")) as typeof schedule;
  const path = join(gateway.data, "state");
  const state = await openLmdbState({ path });
  for (let device = 0; device < devices; device += 1) {
    const readings = Array.from({ length: days * READINGS_A_DAY }, (_, round) => {
      const timeMs = endMs - days * DAY_MS + (round * DAY_MS) / READINGS_A_DAY + ((round * 37) % 200);
      return valuesAt(device, round).map(([metric, value]) => ({
        device: `s-${device}`,
        metric,
        timeMs,
        value,
      }));
    });
    await state.transaction((transaction) => new History().appendAll(transaction, readings.flat()));
  }
  const files = new HistoryFiles(state, nodeDisk(path));
  for (const period of [...duePeriods(state, Date.now())]) await files.write(period, Date.now());
  await state.close();
}
