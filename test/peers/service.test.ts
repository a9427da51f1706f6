// @module-tag own-process
// @needs mosquitto prometheus python systemd
/**
 * One gateway process as a service, among what runs beside it: systemd's socket, Prometheus, a Sparkplug
 * host, backups.
 */
import { type ChildProcess, spawn } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { SparkplugHost } from "../support/mqtt/sparkplug-host.ts";
import { ended, MAIN, ROOT, run, running } from "../support/processes.ts";
import { openTcpProxy } from "../support/tcp-proxy.ts";
import { until } from "../support/until.ts";

const DEPLOY = join(ROOT, "docs/deploy");
const POLL = { timeout: 60_000, interval: 200 };
const folder = mkdtempSync(join(tmpdir(), "tardigrade-service-"));
const [mqtt = 0, http, prometheus] = await freePorts(3);
const broker = await startMosquitto();
const line = await openTcpProxy(broker.port);
const scada = await SparkplugHost.open(broker.port);
const tardi = (...args: string[]) => run(process.execPath, [MAIN, ...args], { cwd: folder });
const ask = async (path: string, method = "GET", body?: object) =>
  (
    await fetch(`http://127.0.0.1:${http}${path}`, {
      method,
      ...(body && { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
    })
  ).json();

const OLD_BACKUPS = [
  "notes.txt",
  "tardigrade-2020-01-01T000000Z.tar.gz",
  "tardigrade-2020-01-02T000000Z.tar.gz",
];
mkdirSync(join(folder, "backups"));
for (const name of OLD_BACKUPS) writeFileSync(join(folder, "backups", name), "");
writeFileSync(
  join(folder, "tardigrade.yaml"),
  JSON.stringify({
    ...{ mqtt: { port: mqtt }, http: { port: http }, log: { level: "error" }, store: { segmentMb: 1 } },
    serial: [{ port: join(folder, "unplugged"), device: "cable" }],
    sparkplug: { url: `mqtt://127.0.0.1:${line.port}`, primaryHost: "scada" },
    prometheus: { readings: ["p*/level", "*/running"] },
    backup: { folder: "backups", keep: 2 },
  }),
);

const NOTIFY_SOCKET = join(folder, "notify");
const RECEIVER = `import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
while True: print(s.recv(999).decode(), flush=True)`;
const socket = spawn("/usr/bin/python3", ["-c", RECEIVER, NOTIFY_SOCKET]);
let notified = "";
socket.stdout.on("data", (text) => {
  notified += text;
});
await until("systemd's socket", () => existsSync(NOTIFY_SOCKET));
Object.assign(process.env, { NOTIFY_SOCKET, WATCHDOG_USEC: "3000000" });
const start = (...more: string[]) => running(["gateway", "run", "--announce", ...more], /ready/, folder);
const gateway = await start();
const children: ChildProcess[] = [gateway, socket];
const pump = await connectDevice({
  port: mqtt,
  site: "home",
  id: "pump",
  metrics: [{ name: "level", unit: "m" }],
});
let count = 0;
async function measure() {
  const value = ++count;
  pump.model.telemetry([value]);
  await until("it is acknowledged", () => !pump.model.holds(value));
}

afterAll(async () => {
  for (const child of children) child.kill("SIGKILL");
  await Promise.all([
    ...children.map(ended),
    scada.client.endAsync(true),
    line.end(),
    pump.client.endAsync(true),
  ]);
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

test("systemd hears that it serves and lives, and finds the unit sound and confined", async () => {
  await expect.poll(() => notified, POLL).toMatch(/READY=1\nSTATUS=Serving site home.*WATCHDOG=1/s);
  const unit = join(DEPLOY, "tardigrade.service");
  expect(await run("systemd-analyze", ["verify", "--recursive-errors=no", unit])).toMatchObject({
    code: 0,
    stderr: "",
  });
  expect((await run("systemd-analyze", ["security", "--offline=yes", "--threshold=25", unit])).code).toBe(0);
});

test("a Sparkplug host follows births, deaths and a rebirth, and misses no reading", async () => {
  const follows = async (...events: string[]) => {
    await expect.poll(() => scada.events, POLL).toEqual(events);
    scada.events.length = 0;
  };
  await measure();
  // A reading is acknowledged before it is applied, and only then does a birth have it.
  await until("the device shows it", async () =>
    JSON.stringify(await ask("/api/devices/pump")).includes('"value":1'),
  );
  await follows();
  await scada.state(true, 10);
  await follows("NBIRTH 0", "DBIRTH pump");
  await measure();
  await expect
    .poll(() => scada.data, POLL)
    .toEqual([
      { tag: "pump/level", value: 1, isHistorical: true },
      { tag: "pump/level", value: 2, isHistorical: false },
    ]);
  // The late will of an earlier connection, which a host corrects.
  await scada.state(false, 9);
  await scada.state(true, 10);
  await scada.askRebirth("tardigrade", "home");
  await follows("NBIRTH 0", "DBIRTH pump");

  line.silence();
  // Beyond the wrap of seq.
  for (let n = 0; n < 260; n += 1) await measure();
  line.cut();
  line.release();
  await follows("NDEATH 0 by will", "NBIRTH 1", "DBIRTH pump");
  await until("the backlog", () => new Set(scada.data.map(({ value }) => value)).size === count);
  expect(scada.live.get("pump/level")).toBe(count);

  await pump.client.publishAsync("tardi/home/pump/availability", "offline");
  await follows("DDEATH pump");
  await scada.state(false, 10);
  await follows("NDEATH 1");
  expect(scada.violations).toEqual([]);
});

test("Prometheus scrapes it, and answers every query of the dashboard", async () => {
  pump.model.connect();
  await measure();
  pump.model.raw({ kind: "shadow", role: 1, version: 0, entries: [{ key: "running", value: true }] });
  await ask("/api/devices/pump", "PATCH", { tags: ["cellar"] });
  await ask("/api/devices/pump/commands", "POST", { name: "any" });
  await ask("/api/devices/nobody");
  const config = readFileSync(join(DEPLOY, "prometheus.yaml"), "utf8");
  writeFileSync(join(folder, "prometheus.yaml"), config.replace("8080", `${http}`).replace("15s", "1s"));
  cpSync(join(DEPLOY, "prometheus-rules.yaml"), join(folder, "prometheus-rules.yaml"));
  const flags = [
    "--config.file=prometheus.yaml",
    "--storage.tsdb.path=tsdb",
    `--web.listen-address=127.0.0.1:${prometheus}`,
  ];
  children.push(spawn("prometheus", flags, { cwd: folder, stdio: "ignore" }));
  const values = async (query: string) => {
    const { data } = await (
      await fetch(`http://127.0.0.1:${prometheus}/api/v1/query?${new URLSearchParams({ query })}`)
    ).json();
    return data.result.map(({ value }: { value: string[] }) => Number(value[1]));
  };
  const { panels } = JSON.parse(readFileSync(join(DEPLOY, "grafana-dashboard.generated.json"), "utf8"));
  const queries = panels.flatMap(({ targets = [] }) => targets);
  expect(queries.length).toBeGreaterThan(20);
  for (const { expr } of queries)
    await expect
      .poll(() => values(expr.replace(/\$(instance|metric)/g, ".*").replaceAll("$__rate_interval", "1m")), {
        ...POLL,
        message: expr,
      })
      .not.toEqual([]);
  for (const query of [
    'tardigrade_reading{device="pump",unit="m"}',
    'tardigrade_group_readings_total{group="cellar"}',
    "tardigrade_readings_total",
  ])
    await expect.poll(() => values(query), { ...POLL, message: query }).toEqual([count]);
});

test("the schedule has written a backup, and removed only the oldest of its own", async () => {
  await expect
    .poll(() => readdirSync(join(folder, "backups")), POLL)
    .toEqual([OLD_BACKUPS[0], OLD_BACKUPS[2], expect.stringMatching(/Z\.tar\.gz$/)]);
});

test("a backup amid readings has all that was acknowledged before it, and opens undamaged", async () => {
  const before = count;
  let isDone = false;
  const backup = tardi("backup", "live.tgz").finally(() => {
    isDone = true;
  });
  await until("the backup is written", () => measure().then(() => isDone), { limitMs: 240_000 });
  expect(await backup).toMatchObject({ code: 0 });
  await pump.close();
  gateway.kill();
  await ended(gateway);
  await tardi("restore", "live.tgz", "--data", "restored");
  children.push(await start("--data", "restored"));
  const { counts, metrics } = await ask("/api/devices/pump");
  expect(counts.readings).toBeGreaterThan(before);
  expect(metrics[0].value).toBe(counts.readings);
  expect(JSON.stringify(await ask("/api/alerts"))).not.toMatch(/DAMAGED|CORRUPT/);
});
