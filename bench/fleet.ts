/**
 * One fleet server with PostgreSQL and mosquitto. 200 pretended sites each keep one batch unconfirmed. In a
 * round, every device sends one message, which is the worst case: each reading also changes a latest value
 * and a roll-up. The peer is psql, which copies the same raw readings into a table with the same index.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync, type MqttClient } from "mqtt";
import { payloadDigest } from "../host/io/mqtt/payload-digest.ts";
import { startMosquitto } from "../test/support/brokers.ts";
import { health, status } from "../test/support/fleet/fleet.ts";
import { POSTGRES_BIN, startPostgres } from "../test/support/fleet/postgres.ts";
import { until } from "../test/support/until.ts";
import { Child, SOURCE_CLI } from "./child.ts";
import { median, type SuiteOptions } from "./measure.ts";
import { type BenchRow, benchRow } from "./rows.ts";

const SITES = 200;
const METRICS = ["temperature", "humidity", "pressure", "battery"];
const BATCH_MESSAGES = 100;
const PAGES = {
  overview: "sites",
  "search for one device": "devices?text=pump+100042",
  "search for a common word": "devices?text=hall",
};
const TABLES = {
  readings: "readings_%",
  message_ids: "message_ids",
  hourly: "hourly",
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
    await sendAll(sites, devices, measured(Date.now() - 1000));
    sql("vacuum analyze");
    pages.push(await timePages(http));
  }
  sql("create table bare (like fleet.readings including indexes); insert into bare table fleet.readings");
  const [readings, startCpuS] = [each * SITES * METRICS.length, server.usage().cpuS];
  const [ours, bare]: [number[], number[]] = [[], []];
  for (let round = 1; round <= rounds; round += 1) {
    say(`round ${round}/${rounds}`);
    const timeMs = Date.now();
    ours.push((1000 * readings) / (await sendAll(sites, each, measured(timeMs))));
    const copied = sql(
      `\\copy (select * from fleet.readings where time > to_timestamp(${(timeMs - 1) / 1000})) to rows`,
    );
    if (copied !== `COPY ${readings}`) throw new Error(`Expected ${readings} readings, but got ${copied}.`);
    bare.push((1000 * readings) / (await timed(() => sql("\\copy bare from rows"))));
  }
  const bytes = Object.entries(TABLES).map(
    ([table, like]) =>
      `${table} ${sql(`select round(sum(pg_total_relation_size(relid)) / (select count(*) from fleet.${table})) from pg_stat_user_tables where relname like '${like}'`)}`,
  );
  const note = `the instance needs ${Math.round((1e6 * (server.usage().cpuS - startCpuS)) / readings / rounds)} µs of CPU time a reading; bytes a row: ${bytes.join(", ")}`;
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
      ours: median(ours),
      ...beside("COPY", median(bare)),
      goal: 0.5,
      note,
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

function measured(timeMs: number): (device: string) => object {
  return (device) => ({
    type: "telemetry",
    id: `${device}:${timeMs}`,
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
