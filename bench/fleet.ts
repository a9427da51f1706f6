/**
 * One fleet server with PostgreSQL and mosquitto. 200 pretended sites each keep one batch unconfirmed. In a
 * round, every device sends one message, which is the worst case: each reading also changes a latest value
 * and a roll-up. The rounds are five minutes apart, so one in twelve begins a new hour. The peer is psql,
 * which copies the same raw readings into a table with the same index.
 */

import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { connectAsync, type MqttClient } from "mqtt";
import { openPostgres } from "../host/fleet/database.ts";
import { keepPartitions } from "../host/fleet/retention.ts";
import { payloadDigest } from "../host/io/mqtt/payload-digest.ts";
import { health, status } from "../test/support/fleet/fleet.ts";
import { POSTGRES_BIN, startPostgres } from "../test/support/fleet/postgres.ts";
import { startMosquitto } from "../test/support/mqtt/brokers.ts";
import { until } from "../test/support/until.ts";
import { Child, SOURCE_CLI } from "./child.ts";
import { median, type SuiteOptions } from "./measure.ts";
import { type BenchRow, benchRow } from "./rows.ts";

const SITES = 200;
const METRICS = ["temperature", "humidity", "pressure", "battery"];
const STORED_READINGS = 50_000_000;
const [ROUND_MS, HOUR_MS, DAY_MS] = [300_000, 3_600_000, 86_400_000];
const HOUR_ROUNDS = HOUR_MS / ROUND_MS;
/** The pretended day is yesterday, which has a partition and lies wholly in the past. */
const START_MS = (Math.floor(Date.now() / DAY_MS) - 1) * DAY_MS;
const BATCH_MESSAGES = 100;
const PAGES = {
  overview: "sites",
  "search for one device": "devices?text=pump+100042",
  "search for a common word": "devices?text=hall",
};
const TABLES = {
  readings: "readings_%",
  message_ranges: "message_ranges",
  closed_hours: "closed_hours",
  latest: "latest",
  devices: "device%",
};

export async function fleetSuite({
  folder,
  cli = SOURCE_CLI,
  rounds,
  scale,
  say,
}: SuiteOptions): Promise<BenchRow[]> {
  await using stack = new AsyncDisposableStack();
  const database = await stack
    .use(await startPostgres(["shared_buffers=512MB", "max_wal_size=2GB"]))
    .create();
  const sql = (line: string): string =>
    String(execFileSync(join(POSTGRES_BIN, "psql"), [database, "-XAtc", line], { cwd: folder })).trim();
  const url = `mqtt://127.0.0.1:${stack.adopt(await startMosquitto(), (one) => one.close()).port}`;
  writeFileSync(join(folder, "fleet.yaml"), JSON.stringify({ database, mqtt: { url }, http: { port: 0 } }));
  const server = stack.adopt(Child.node("fleet", [cli, "fleet", "run", "--json"], folder), (one) =>
    one.stop(),
  );
  const http = String((await server.next("ready", 120_000)).url);
  await until("the server is ready", async () => (await fetch(`${http}/readyz`)).ok);
  const sites: MqttClient[] = [];
  for (let site = 0; site < SITES; site += 1) {
    sites.push(stack.adopt(await connectAsync(url, { keepalive: 0 }), (one) => one.endAsync(true)));
    await sites[site]?.subscribeAsync(`tardi/site-${site}/bridge/confirm`);
  }
  const each = 10 * Math.ceil(50 * scale);
  const pages: number[][] = [];
  for (const devices of [each / 10, each]) {
    say(`${devices * SITES} devices`);
    await sendAll(sites, 1, () => health({ devices }));
    await sendAll(sites, devices, (device) => status(device, { place: "hall", tags: ["pumps"] }));
    await sendAll(sites, devices, measured(-1));
    sql("vacuum analyze");
    pages.push(await timePages(http));
  }
  await keepPartitions(
    stack.adopt(await openPostgres(database), (one) => one.close()),
    { rawDays: 30, hourDays: 30 },
    Date.now(),
  );
  const readings = each * SITES * METRICS.length;
  const parts = {
    sql,
    say,
    readings,
    instanceCpuS: () => server.usage().cpuS,
    rounds: Math.min(rounds, HOUR_ROUNDS - 1),
    send: (round: number) => sendAll(sites, each, measured(round)),
  };
  const empty = await timeHour(0, parts);
  say("filling the database");
  const full = await timeHour(
    fill(sql, Math.min(20, Math.ceil((STORED_READINGS * scale) / readings / HOUR_ROUNDS))),
    parts,
  );
  const stored = Number(sql("select count(*) from fleet.readings"));
  const bytes = Object.entries(TABLES).map(
    ([table, like]) =>
      `${table} ${sql(`select round(sum(pg_total_relation_size(relid)) / (select count(*) from fleet.${table})) from pg_stat_user_tables where relname like '${like}'`)}`,
  );
  const note = `${cpuText(empty)}; bytes a row: ${bytes.join(", ")}`;
  const peakMb =
    Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, "utf8"))?.[1]) / 1024;
  const beside = (name: string, value = 0) => ({
    peer: { name, version: "", value },
    note: "",
    checksum: `${readings} readings a round`,
  });
  return [
    benchRow({
      claim: "ingest",
      unit: "readings/s",
      better: "more",
      ours: empty.ours,
      ...beside("COPY", empty.bare),
      goal: 0.5,
      note,
    }),
    benchRow({
      claim: "ingest into a full database",
      unit: "readings/s",
      better: "more",
      ours: full.ours,
      ...beside("an empty one", empty.ours),
      goal: 0.8,
      note: `${stored} readings are stored; COPY into an empty table then ran at ${Math.round(full.bare)} readings/s; ${cpuText(full)}`,
    }),
    ...Object.keys(PAGES).map((claim, at) =>
      benchRow({
        claim,
        unit: "ms",
        better: "less",
        ours: pages[1]?.[at] ?? 0,
        ...beside("a tenth of the devices", pages[0]?.[at]),
        goal: 0.5,
      }),
    ),
    benchRow({
      claim: "peak memory",
      unit: "MB",
      better: "less",
      ours: peakMb,
      ...beside("budget", 300),
      goal: 1,
    }),
  ];
}

interface Rounds extends Pick<SuiteOptions, "say" | "rounds"> {
  readonly sql: (line: string) => string;
  readonly send: (round: number) => Promise<number>;
  readonly instanceCpuS: () => number;
  readonly readings: number;
}

/** `ours` and `bare` are readings a second. The others are microseconds of CPU time a reading. */
type HourFigures = Record<"ours" | "bare" | "instanceUs" | "databaseUs" | "bareUs", number>;

/** The figures are those of an hour: its first round, and eleven like the median of the next ones. */
async function timeHour(
  hour: number,
  { sql, say, send, instanceCpuS, readings, rounds }: Rounds,
): Promise<HourFigures> {
  sql("create table bare (like fleet.readings including indexes); checkpoint");
  const postmaster = sql("select split_part(pg_read_file('postmaster.pid'), chr(10), 1)");
  const costs: HourFigures[] = [];
  for (let round = hour * HOUR_ROUNDS; costs.length <= rounds; round += 1) {
    const [instanceS, databaseS] = [instanceCpuS(), familyCpuS(postmaster)];
    const ours = await send(round);
    const [instanceUs, databaseUs] = [
      1e6 * (instanceCpuS() - instanceS),
      1e6 * (familyCpuS(postmaster) - databaseS),
    ];
    const copied = sql(
      `\\copy (select * from fleet.readings where time = to_timestamp(${(START_MS + round * ROUND_MS) / 1000})) to rows`,
    );
    if (copied !== `COPY ${readings}`) throw new Error(`Expected ${readings} readings, but got ${copied}.`);
    const bareS = familyCpuS(postmaster);
    const bare = await timed(() => sql("\\copy bare from rows"));
    costs.push({ ours, bare, instanceUs, databaseUs, bareUs: 1e6 * (familyCpuS(postmaster) - bareS) });
    say(`round ${round}: ${ours.toFixed()} ms, and ${bare.toFixed()} ms for COPY`);
  }
  sql("drop table bare");
  const each = (name: keyof HourFigures): number => {
    const [first = 0, ...others] = costs.map((cost) => cost[name]);
    return (first + (HOUR_ROUNDS - 1) * median(others)) / HOUR_ROUNDS / readings;
  };
  return {
    ours: 1000 / each("ours"),
    bare: 1000 / each("bare"),
    instanceUs: each("instanceUs"),
    databaseUs: each("databaseUs"),
    bareUs: each("bareUs"),
  };
}

function cpuText({ instanceUs, databaseUs, bareUs }: HourFigures): string {
  return `µs of CPU time a reading: instance ${instanceUs.toFixed(1)}, database ${databaseUs.toFixed(1)}, COPY ${bareUs.toFixed(1)}`;
}

/** Returns the CPU seconds of a process with its living and its ended children (proc(5), "stat"). */
function familyCpuS(pid: string): number {
  let ticks = 0;
  for (const id of readdirSync("/proc").filter(Number))
    try {
      const fields = readFileSync(`/proc/${id}/stat`, "utf8").replace(/.*\) /s, "").split(" ");
      if (id === pid || fields[1] === pid)
        ticks += fields.slice(11, 15).reduce((sum, one) => sum + Number(one), 0);
    } catch {
      // The process has ended meanwhile.
    }
  return ticks / 100;
}

/** Stores what the same devices would send in the hours after the first, and returns the next hour. */
function fill(sql: Rounds["sql"], hours: number): number {
  for (let hour = 1; hour <= hours; hour += 1) {
    const start = (START_MS + hour * HOUR_MS) / 1000;
    sql(`insert into fleet.closed_hours select series, to_timestamp(${start}), ${HOUR_ROUNDS}, value * ${HOUR_ROUNDS}, value, value, value, ${start}000 from fleet.latest order by series;
      insert into fleet.readings select series, to_timestamp(generate_series(${start}, ${start + 3599}, ${ROUND_MS / 1000})), value
      from (select * from fleet.latest order by series) sorted`);
  }
  sql(`insert into fleet.message_ranges select gen_random_uuid(), now(), array(select generate_series(1, 64))
    from fleet.devices, generate_series(1, ${Math.floor((hours * HOUR_ROUNDS) / 64)})`);
  sql("vacuum analyze");
  return hours + 1;
}

function measured(round: number): (device: string) => object {
  const timeMs = START_MS + round * ROUND_MS;
  return (device) => ({
    type: "telemetry",
    id: `${device}/1/${round + 2}/${crc32(device + round).toString(36)}.1k3f`,
    device,
    readings: METRICS.map((metric, at) => ({ metric, unit: "1", timeMs, value: 20.5 + at })),
  });
}

/** Sends a message for each device of each site. Resolves with the time until all were confirmed. */
function sendAll(
  sites: readonly MqttClient[],
  devices: number,
  messageOf: (device: string) => object,
): Promise<number> {
  const senders = sites.map((client, site) => {
    const messages = Array.from({ length: devices }, (_, at) =>
      messageOf(`pump-${100_000 + at * SITES + site}`),
    );
    const batches: Buffer[] = [];
    while (messages.length > 0)
      batches.push(Buffer.from(JSON.stringify({ messages: messages.splice(0, BATCH_MESSAGES) })));
    return async () => {
      for (const batch of batches) {
        const publish = () => client.publish(`tardi/site-${site}/bridge/batch`, batch, { qos: 1 });
        using _repeating = setInterval(publish, 60_000);
        await new Promise((resolve) =>
          publish().on("message", (_topic, body) => body.includes(payloadDigest(batch)) && resolve(0)),
        );
        client.removeAllListeners("message");
      }
    };
  });
  return timed(() => Promise.all(senders.map((send) => send())));
}

async function timePages(http: string): Promise<number[]> {
  const medians: number[] = [];
  for (const path of Object.values(PAGES)) {
    const times: number[] = [];
    const get = async (): Promise<void> => {
      if (!(await (await fetch(`${http}/api/fleet/${path}`)).text()).includes("site-"))
        throw new Error(`${path} found nothing.`);
    };
    while (times.length < 51) times.push(await timed(get));
    medians.push(median(times));
  }
  return medians;
}

async function timed(work: () => unknown): Promise<number> {
  const fromMs = performance.now();
  await work();
  return performance.now() - fromMs;
}
