/**
 * The size of the history and the time of its queries, beside VictoriaMetrics on the same readings. Ours are
 * stored through the gateway's checkpoints and merges. Both servers answer over HTTP. The last release stores
 * the same readings with its own code, and only its size is measured.
 */

import { execFileSync } from "node:child_process";
import { mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { connectAsync } from "mqtt";
import { systemClock } from "../../host/io/clock.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { createLogger } from "../../host/observe/logger.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { DAY_MS, MINUTE_MS } from "../../host/store/history/streams.ts";
import { installDebianPackages } from "../../scripts/testing/debian.ts";
import { Child, ROOT } from "../support/child.ts";
import { startGateway } from "../support/gateway-process.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { interleave, median, type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { NAB, rowsOf } from "../support/sample-series.ts";
import { until } from "../support/until.ts";
import { METRICS, valuesOf } from "./values.ts";

const VICTORIA = "/usr/bin/victoria-metrics";

interface Workload {
  readonly series: number;
  /** So many series belong to one device, which sends their values in one message. */
  readonly values: number;
  readonly days: number;
  /** A reading is up to this late, as when the gateway gives it the time of its arrival. */
  readonly jitterMs: number;
  /** The minutes between two checkpoints. A year of real ones would take too long. */
  readonly savedMinutes: number;
  /** The days that each query covers. */
  readonly queries: readonly number[];
}
const WORKLOADS: readonly Workload[] = [
  { series: 200, values: 1, days: 6, jitterMs: 0, savedMinutes: 5, queries: [1, 6] },
  { series: 200, values: 1, days: 6, jitterMs: 50, savedMinutes: 5, queries: [] },
  { series: 200, values: 10, days: 6, jitterMs: 50, savedMinutes: 5, queries: [] },
  { series: 10, values: 1, days: 365, jitterMs: 0, savedMinutes: 720, queries: [1, 365] },
];

export async function historySuite(options: SuiteOptions): Promise<BenchRow[]> {
  if (!installDebianPackages([{ name: "victoria-metrics", proof: VICTORIA }]))
    throw new Error("This suite compares with VictoriaMetrics, which is not installed.");
  const rows: BenchRow[] = [];
  for (const [at, one] of WORKLOADS.entries()) {
    const folder = join(options.folder, `history-${at}`);
    rows.push(
      ...(await compare({ ...one, series: scaled(one.series, options.scale) }, { ...options, folder })),
    );
  }
  return rows;
}

/** Returns each series' times and values. They are a machine's temperatures if that public data is there. */
function readingsOf({ series, values, days, jitterMs }: Workload, endMs: number) {
  const real = NAB.isThere ? rowsOf(join(NAB.path, "machine_temperature_system_failure.csv")) : [];
  const tenths = real.map(({ value }) => Math.round(10 * Number(value)) / 10);
  const [random, minutes] = [seededRandom(1), { length: (days * DAY_MS) / MINUTE_MS }];
  const times = Array.from({ length: Math.ceil(series / values) }, () =>
    Array.from(minutes, (_, at) => endMs - days * DAY_MS + at * MINUTE_MS + 1000 + random.below(jitterMs)),
  );
  return Array.from({ length: series }, (_, number) => ({
    metric: {
      __name__: METRICS[number % values]?.name ?? "",
      device: `zigbee2mqtt-sensor${Math.floor(number / values)}`,
    },
    timestamps: times[Math.floor(number / values)] ?? [],
    values: Array.from(
      minutes,
      (_, at) => tenths[(at + 97 * number) % tenths.length] ?? valuesOf(number, at)[0]?.[1] ?? 0,
    ),
  }));
}

type Storage = typeof import("../../host/server/data/state-database.ts") &
  typeof import("../../host/store/history/merge.ts") &
  typeof import("../../host/store/history/migration.ts") &
  typeof import("../../host/store/history/recent.ts") &
  typeof import("./closed-periods.ts");

/** Loads the code that stores readings from the sources of one version. */
async function storageIn(root: string): Promise<Storage> {
  const history = ["merge", "migration", "recent"].map((name) => `host/store/history/${name}.ts`);
  const paths = ["host/server/data/state-database.ts", ...history, "bench/steady/closed-periods.ts"];
  return Object.assign(
    {},
    ...(await Promise.all(paths.map((path) => import(pathToFileURL(join(root, path)).href)))),
  );
}

/**
 * Stores the readings with the version whose sources are in `root`. Returns their size at the end, and the
 * largest size of the database, which depends on the time of day.
 */
async function storeWith(
  root: string,
  data: string,
  all: ReturnType<typeof readingsOf>,
  savedMinutes: number,
): Promise<{ readonly bytes: number; readonly databaseBytesMax: number }> {
  const { RecentReadings, openState, migrationStep, dueBatch, mergeAll, writeDueFiles } =
    await storageIn(root);
  const [clock, recent] = [systemClock(), new RecentReadings()];
  mkdirSync(data, { recursive: true });
  const opened = await openState(data, { clock, logger: createLogger({ level: "error", clock }) });
  const { store, close } = opened;
  await store.transaction(migrationStep);
  let databaseBytesMax = 0;
  for (const [from, nowMs] of all[0]?.timestamps.entries() ?? []) {
    if (from % savedMinutes !== 0) continue;
    const sent = all.map(({ metric: { __name__: metric, device }, timestamps, values }) => ({
      device,
      readings: timestamps
        .slice(from, from + savedMinutes)
        .map((timeMs, at) => ({ metric, timeMs, value: values[from + at] ?? 0 })),
    }));
    await store.transaction((transaction) => {
      recent.add(transaction, sent, 0);
      recent.save(transaction, nowMs);
    });
    await store.flush();
    if (dueBatch(store, nowMs) !== undefined) await mergeAll(store);
    await writeDueFiles(opened, nowMs);
    databaseBytesMax = Math.max(databaseBytesMax, statSync(join(data, "state/data.mdb")).size);
  }
  await close();
  return { bytes: bytesIn(join(data, "state")), databaseBytesMax };
}

function bytesIn(...paths: readonly string[]): number {
  const sizes = execFileSync("find", [...paths, "-type", "f", "-printf", "%s\n"], { encoding: "utf8" });
  return sizes.split("\n").reduce((sum, size) => sum + Number(size), 0);
}

async function compare(workload: Workload, options: SuiteOptions): Promise<BenchRow[]> {
  await using stack = new AsyncDisposableStack();
  const [{ series, values, days, jitterMs, savedMinutes }, { folder, rounds, say }] = [workload, options];
  const endMs = Math.floor(Date.now() / DAY_MS - 0.5) * DAY_MS + DAY_MS / 4;
  const all = readingsOf(workload, endMs);
  const stored = await storeWith(ROOT, join(folder, "gateway"), all, savedMinutes);
  const released = await storeWith(lastRelease(say), join(folder, "released"), all, savedMinutes);

  const [address, data] = [`127.0.0.1:${await freePort()}`, join(folder, "victoria")];
  const flags = [
    `-httpListenAddr=${address}`,
    `-storageDataPath=${data}`,
    "-retentionPeriod=5y",
    "-search.disableCache",
  ];
  stack.adopt(new Child("VictoriaMetrics", VICTORIA, flags), (child) => child.stop());
  const ask = async (path: string, body?: string): Promise<string> =>
    (await fetch(`http://${address}${path}`, body ? { method: "POST", body } : {})).text();
  await until("VictoriaMetrics answers", () => ask("/health").then(Boolean, () => false));
  for (const one of all) await ask("/api/v1/import", JSON.stringify(one));
  await ask("/internal/force_flush");
  await ask("/internal/force_merge");
  await until("it has merged", async () => (await ask("/metrics")).includes("vm_active_force_merges 0"));
  const count = all.reduce((sum, { values }) => sum + values.length, 0);
  const shared = values > 1 ? `, ${values} in a message` : "";
  const name = `${series} series for ${days} days${jitterMs > 0 ? " with jitter" : ""}${shared}`;
  const row = (what: string, unit: string, ours: number, value: number, checksum: string): BenchRow =>
    benchRow({
      claim: `${name}: ${what}`,
      unit,
      ours,
      peer: { name: "VictoriaMetrics", version: "", value },
      better: "less",
      goal: 1,
      checksum,
      note: NAB.isThere ? "" : "the values are generated",
    });
  const rows = [
    row(
      "size of a reading",
      "bytes",
      stored.bytes / count,
      bytesIn(join(data, "data"), join(data, "indexdb")) / count,
      String(count),
    ),
    benchRow({
      claim: `${name}: size of a reading, beside the last release`,
      unit: "bytes",
      ours: stored.bytes / count,
      peer: { ...LAST_RELEASE, value: released.bytes / count },
      better: "less",
      checksum: String(count),
      note: "",
    }),
    benchRow({
      claim: `${name}: largest size of the database, beside the last release`,
      unit: "MB",
      ours: stored.databaseBytesMax / 1e6,
      peer: { ...LAST_RELEASE, value: released.databaseBytesMax / 1e6 },
      better: "less",
      checksum: String(count),
      note: "",
    }),
  ];
  if (workload.queries.length === 0) return rows;

  const config = ["plain: { families: [zigbee2mqtt] }", "store: { history: { rawDays: 400 } }"];
  const gateway = stack.adopt(await startGateway({ ...options, config }), ({ child }) => child.stop());
  const client = stack.adopt(await connectAsync(`mqtt://127.0.0.1:${gateway.port}`), (one) => one.endAsync());
  await client.publishAsync("zigbee2mqtt/sensor0", '{"temperature":1}', { qos: 1 });
  await gateway.settled(1);
  for (const span of workload.queries) {
    const [fromMs, isRaw, selector] = [
      endMs - span * DAY_MS,
      span < 7,
      'temperature{device="zigbee2mqtt-sensor0"}',
    ];
    const ours = `http://127.0.0.1:${gateway.httpPort}/api/devices/zigbee2mqtt-sensor0/telemetry?metric=temperature&limit=10000&resolution=${isRaw ? "raw" : "hour"}&from=${fromMs}&to=${endMs}`;
    const theirs = `http://${address}/api/v1/${isRaw ? `export?match=${selector}&start=${fromMs / 1000}` : `query_range?nocache=1&step=1h&query=avg_over_time(${selector}[1h])&start=${fromMs / 1000 + 3600}`}&end=${endMs / 1000}`;
    const sums: Record<string, number> = {};
    const timed = (url: string) => async (): Promise<number> => {
      const startMs = performance.now();
      const text = await (await fetch(url)).text();
      const ms = performance.now() - startMs;
      sums[url] = Math.round(
        text
          .trim()
          .split("\n")
          .flatMap(valuesIn)
          .reduce((sum, value) => sum + value, 0.001),
      );
      return ms;
    };
    const times = await interleave(rounds, { ours: timed(ours), theirs: timed(theirs) });
    const [ourMs = 0, theirMs = 0] = [...times.values()].map(median);
    rows.push(
      row(`${isRaw ? "readings" : "hourly means"} of ${span} d`, "ms", ourMs, theirMs, sameChecksum(sums)),
    );
  }
  return rows;
}

function valuesIn(line: string): number[] {
  const { points, values, data } = JSON.parse(line);
  return (
    values ??
    points?.map(({ value }: { value: number }) => value) ??
    data.result[0].values.map(([, text]: string[]) => Number(text))
  );
}
