/**
 * One fleet server with PostgreSQL and mosquitto. 200 pretended sites each keep one batch unconfirmed. In a
 * round, every device sends one message, which is the worst case: each reading also changes a latest value
 * and a roll-up. The rounds are five minutes apart, so one in twelve begins a new hour. The peer is psql,
 * which copies the same raw readings into a table with the same index. The last release gets the same rounds
 * in a second database.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { connectAsync, type MqttClient } from "mqtt";
import { keepPartitions } from "../../host/fleet/background/retention.ts";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { payloadDigest } from "../../host/io/mqtt/payload-digest.ts";
import { health, status } from "../../test/support/fleet/fleet.ts";
import { POSTGRES_BIN, startPostgres } from "../../test/support/fleet/postgres.ts";
import { startMosquitto } from "../../test/support/mqtt/brokers.ts";
import { until } from "../../test/support/until.ts";
import { Child, ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { median, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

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
  cli = join(ROOT, "dist/cli.js"),
  rounds,
  scale,
  say,
}: SuiteOptions): Promise<BenchRow[]> {
  await using stack = new AsyncDisposableStack();
  const postgres = stack.use(await startPostgres(["shared_buffers=512MB", "max_wal_size=2GB"]));
  const each = 10 * Math.ceil(50 * scale);
  const open = async (name: string, program: string): Promise<Fleet> =>
    openFleet({ name, cli: program, folder, database: await postgres.create() }, stack);
  const ours = await open("ours", cli);
  const released = await open(LAST_RELEASE.version, join(lastRelease(say), "dist/cli.js"));
  const { sql, server } = ours;
  const pages: number[][] = [];
  for (const devices of [each / 10, each]) {
    say(`${devices * SITES} devices`);
    for (const fleet of [released, ours]) await addDevices(fleet, devices);
    pages.push(await timePages(ours.http));
  }
  for (const { database } of [released, ours])
    await keepPartitions(
      stack.adopt(await openPostgres(database), (one) => one.close()),
      { rawDays: 30, hourDays: 30 },
      Date.now(),
    );
  const readings = each * SITES * METRICS.length;
  const plan = { say, devices: each, rounds: Math.min(rounds, HOUR_ROUNDS - 1) };
  const [empty, before] = (await timeHour(0, [ours, released], plan)) as [HourFigures, HourFigures];
  await released.server.stop();
  say("filling the database");
  const hour = fill(sql, Math.min(20, Math.ceil((STORED_READINGS * scale) / readings / HOUR_ROUNDS)));
  const [full] = (await timeHour(hour, [ours], plan)) as [HourFigures];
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
      claim: "ingest, beside the last release",
      unit: "readings/s",
      better: "more",
      ours: empty.ours,
      ...beside(LAST_RELEASE.name),
      peer: { ...LAST_RELEASE, value: before.ours },
      note: `version ${LAST_RELEASE.version} reached ${(before.ours / before.bare).toFixed(2)} of COPY; ${cpuText(before)}`,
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

/** A fleet server with its own database, broker and sites. */
interface Fleet {
  readonly name: string;
  readonly database: string;
  readonly server: Child;
  readonly http: string;
  readonly sites: readonly MqttClient[];
  readonly sql: (line: string) => string;
}

async function openFleet(
  { name, cli, folder, database }: Readonly<Record<"name" | "cli" | "folder" | "database", string>>,
  stack: AsyncDisposableStack,
): Promise<Fleet> {
  const cwd = mkdtempSync(join(folder, "fleet-"));
  const sql = (line: string): string =>
    String(execFileSync(join(POSTGRES_BIN, "psql"), [database, "-XAtc", line], { cwd })).trim();
  const url = `mqtt://127.0.0.1:${stack.adopt(await startMosquitto(), (one) => one.close()).port}`;
  writeFileSync(join(cwd, "fleet.yaml"), JSON.stringify({ database, mqtt: { url }, http: { port: 0 } }));
  const server = stack.adopt(Child.node("fleet", [cli, "fleet", "run", "--json"], cwd), (one) => one.stop());
  const http = String((await server.next("ready", 120_000)).url);
  await until("the server is ready", async () => (await fetch(`${http}/readyz`)).ok);
  const sites: MqttClient[] = [];
  for (let site = 0; site < SITES; site += 1) {
    sites.push(stack.adopt(await connectAsync(url, { keepalive: 0 }), (one) => one.endAsync(true)));
    await sites[site]?.subscribeAsync(`tardi/site-${site}/bridge/confirm`);
  }
  return { name, database, server, http, sites, sql };
}

/** Gives each site this many devices, each with a first reading. */
async function addDevices({ sites, sql }: Fleet, devices: number): Promise<void> {
  await sendAll(sites, 1, () => health({ devices }));
  await sendAll(sites, devices, (device) => status(device, { place: "hall", tags: ["pumps"] }));
  await sendAll(sites, devices, measured(-1));
  sql("vacuum analyze");
}

interface Plan extends Pick<SuiteOptions, "say" | "rounds"> {
  /** The number of devices at each site. */
  readonly devices: number;
}

/** `ours` and `bare` are readings a second. The others are microseconds of CPU time a reading. */
type HourFigures = Record<"ours" | "bare" | "instanceUs" | "databaseUs" | "bareUs", number>;

/**
 * Returns each fleet's figures for an hour: its first round, and eleven like the median of the next ones. The
 * fleets take turns.
 */
async function timeHour(hour: number, fleets: readonly Fleet[], plan: Plan): Promise<HourFigures[]> {
  for (const { sql } of fleets) sql("create table bare (like fleet.readings including indexes); checkpoint");
  const costs = new Map(fleets.map((fleet): [Fleet, HourFigures[]] => [fleet, []]));
  for (let round = 0; round <= plan.rounds; round += 1)
    for (const [fleet, own] of costs) own.push(await timeRound(hour * HOUR_ROUNDS + round, fleet, plan));
  for (const { sql } of fleets) sql("drop table bare");
  return [...costs.values()].map((own) => {
    const each = (name: keyof HourFigures): number => {
      const [first = 0, ...others] = own.map((cost) => cost[name]);
      return (first + (HOUR_ROUNDS - 1) * median(others)) / HOUR_ROUNDS;
    };
    return {
      ours: 1000 / each("ours"),
      bare: 1000 / each("bare"),
      instanceUs: each("instanceUs"),
      databaseUs: each("databaseUs"),
      bareUs: each("bareUs"),
    };
  });
}

/** Returns the costs of one reading. Here `ours` and `bare` are milliseconds. */
async function timeRound(round: number, fleet: Fleet, { say, devices }: Plan): Promise<HourFigures> {
  const { name, sql, server, sites } = fleet;
  const readings = devices * SITES * METRICS.length;
  const postmaster = sql("select split_part(pg_read_file('postmaster.pid'), chr(10), 1)");
  const usSince = (fromS: number, nowS: number): number => (1e6 * (nowS - fromS)) / readings;
  const instanceS = server.usage().cpuS;
  const databaseS = familyCpuS(postmaster);
  const ours = await sendAll(sites, devices, measured(round));
  const instanceUs = usSince(instanceS, server.usage().cpuS);
  const databaseUs = usSince(databaseS, familyCpuS(postmaster));
  // COPY gets the rows in the order in which the sites send them, whichever order a server writes them in.
  const copied = sql(
    `\\copy (select r.* from fleet.readings r join fleet.latest using (series) where r.time = to_timestamp(${(START_MS + round * ROUND_MS) / 1000}) order by site, device) to rows`,
  );
  if (copied !== `COPY ${readings}`) throw new Error(`Expected ${readings} readings, but got ${copied}.`);
  const bareS = familyCpuS(postmaster);
  const bare = await timed(() => sql("\\copy bare from rows"));
  const bareUs = usSince(bareS, familyCpuS(postmaster));
  say(`round ${round}, ${name}: ${ours.toFixed()} ms, and ${bare.toFixed()} ms for COPY`);
  return { ours: ours / readings, bare: bare / readings, instanceUs, databaseUs, bareUs };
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
function fill(sql: Fleet["sql"], hours: number): number {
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
