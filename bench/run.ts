/**
 * `npm run bench -- SUITE --json FILE`: measures ours beside its peers in one run and tells the ratio.
 * Absolute figures depend on the machine and on what else it does; ratios do much less.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { note, print } from "../host/terminal/output.ts";
import { ROOT } from "./support/child.ts";
import type { SuiteOptions } from "./support/measure.ts";
import { presentConditions, saveResults } from "./support/results.ts";
import { type BenchRow, formatRows } from "./support/rows.ts";

interface Suite {
  readonly about: string;
  readonly rounds: number;
  readonly load: () => Promise<(options: SuiteOptions) => Promise<BenchRow[]>>;
}

const SUITES: Readonly<Record<string, Suite>> = {
  ingest: {
    about:
      "readings a second to the disk, and through the embedded broker alone, beside aedes, mosquitto and the last release (mosquitto; npm run build first)",
    rounds: 5,
    load: async () => (await import("./gateway/ingest.ts")).ingestSuite,
  },
  steady: {
    about:
      "CPU, memory and disk writes at the rates of real sites, beside mosquitto with InfluxDB and the last release (17 minutes, as root; npm run build first)",
    rounds: 1,
    load: async () => (await import("./steady/steady.ts")).steadySuite("usual"),
  },
  "steady-large": {
    about: "the same, and the longest stall, with 20,000 devices (10 minutes)",
    rounds: 1,
    load: async () => (await import("./steady/steady.ts")).steadySuite("large"),
  },
  "steady-senders": {
    about: "the same for ESPHome nodes, sleepers, retained messages, and each node of three (17 minutes)",
    rounds: 1,
    load: async () => (await import("./steady/steady.ts")).steadySuite("senders"),
  },
  "steady-boards": {
    about: "the same for boards, on one gateway and on each node of three (17 minutes)",
    rounds: 1,
    load: async () => (await import("./steady/steady.ts")).steadySuite("boards"),
  },
  restart: {
    about:
      "from a crash to an interlock, a leak behind the first messages, and settled writes, with a day of data (18 minutes, 6 GB of disk; npm run build first)",
    rounds: 1,
    load: async () => (await import("./steady/restart.ts")).restartSuite,
  },
  history: {
    about: "the size of the history and the time of its queries, beside VictoriaMetrics",
    rounds: 41,
    load: async () => (await import("./steady/history.ts")).historySuite,
  },
  rules: {
    about: "what 100 alert rules cost with 5,000 devices (5 minutes, as root; npm run build first)",
    rounds: 1,
    load: async () => (await import("./steady/rules.ts")).rulesSuite,
  },
  automations: {
    about:
      "what 1,000 automations and computed values cost with 5,000 devices (4 minutes, as root; npm run build first)",
    rounds: 1,
    load: async () => (await import("./steady/automations.ts")).automationsSuite,
  },
  reaction: {
    about:
      "the time from an automation's trigger to its action, idle and under load, beside Node-RED and the last release (mosquitto; npm run build first)",
    rounds: 1,
    load: async () => (await import("./gateway/reaction.ts")).reactionSuite,
  },
  reports: {
    about: "the longest stall of a gateway while it reads a year of history (npm run build first)",
    rounds: 3,
    load: async () => (await import("./gateway/reports.ts")).reportsSuite,
  },
  requests: {
    about:
      "what a customer, the dashboard and a small export cost with 500 boards, beside the last release (chromium, time; npm run build first)",
    rounds: 3,
    load: async () => (await import("./requests/requests.ts")).requestsSuite(500),
  },
  "requests-large": {
    about: "the same with 5,000 boards",
    rounds: 3,
    load: async () => (await import("./requests/requests.ts")).requestsSuite(5000),
  },
  year: {
    about:
      "what a report and a raw export of a year cost, beside the last release (time; npm run build first)",
    rounds: 1,
    load: async () => (await import("./requests/requests.ts")).yearSuite,
  },
  features: {
    about:
      "states, sleeping boards, alerts, rules, the audit log and the test API, at two sizes (time; npm run build first)",
    rounds: 1,
    load: async () => (await import("./features/features.ts")).featuresSuite,
  },
  crashes: {
    about:
      "a gateway's alarm, page and disk while 5,000 boards are in a crash loop (5 minutes; npm run build first)",
    rounds: 1,
    load: async () => (await import("./gateway/crashes.ts")).crashesSuite,
  },
  plan: {
    about: "the CPU time of a rollout's plan for 5,000 boards",
    rounds: 5,
    load: async () => (await import("./gateway/plan.ts")).planSuite,
  },
  virtual: {
    about: "2,000 virtual boards at 1 Hz in one process",
    rounds: 1,
    load: async () => (await import("./gateway/virtual.ts")).virtualSuite,
  },
  footprint: {
    about:
      "memory and processor of the gateway with ten boards, and of each further one (npm run build first)",
    rounds: 1,
    load: async () => (await import("./gateway/virtual.ts")).footprintSuite,
  },
  "third-party": {
    about:
      "time and memory for 5,000 third-party devices with 40 values each, beside ten times those for 500",
    rounds: 3,
    load: async () => (await import("./gateway/third-party.ts")).thirdPartySuite,
  },
  page: {
    about:
      "loading the dashboard's fleet view with 5,000 devices, beside three times the time for 500 (chromium)",
    rounds: 7,
    load: async () => (await import("./gateway/page.ts")).pageSuite,
  },
  cost: {
    about:
      "memory, processor and network with nothing on, full monitoring, and tracing (npm run build first)",
    rounds: 1,
    load: async () => (await import("./gateway/cost.ts")).costSuite,
  },
  soak: {
    about: "two hours of 500 boards: how much memory and files grow (npm run build first)",
    rounds: 1,
    load: async () => (await import("./gateway/soak.ts")).soakSuite,
  },
  core: {
    about: "decisions of every policy, sampler and placement, beside cockatiel, opossum, limiter and others",
    rounds: 9,
    load: async () => (await import("./library/core.ts")).coreSuite,
  },
  native: {
    about: "cycles on the emulated Cortex-M0+ beside C, and emulated Picos in real time (gcc-arm-none-eabi)",
    rounds: 1,
    load: async () => (await import("./firmware/native.ts")).nativeSuite,
  },
  ordinary: {
    about:
      "cycles of ordinary TypeScript on the emulated Pico, beside C, MicroPython and the last release (gcc-arm-none-eabi)",
    rounds: 1,
    load: async () => (await import("./ordinary/ordinary.ts")).ordinarySuite,
  },
  device: {
    about: "cycles, flash and state of every policy on the emulated Cortex-M0+, beside C (gcc-arm-none-eabi)",
    rounds: 1,
    load: async () => (await import("./firmware/device.ts")).deviceSuite,
  },
  peripherals: {
    about: "SPI throughput, and an MPU-6050 at 500 Hz beside the link, on the emulated Pico",
    rounds: 1,
    load: async () => (await import("./firmware/peripherals.ts")).peripheralsSuite,
  },
  battery: {
    about: "the bytes and round trips of a wake-up, and the CPU time of a simulated year on a battery",
    rounds: 1,
    load: async () => (await import("./firmware/battery.ts")).batterySuite,
  },
  group: {
    about: "the takeover and the traffic of three emulated Picos, and the flash and RAM of a group",
    rounds: 6,
    load: async () => (await import("./firmware/group.ts")).groupSuite,
  },
  updates: {
    about:
      "the bytes of an update for real changes of three apps, beside zstd --patch-from and bsdiff (zstd, bsdiff)",
    rounds: 1,
    load: async () => (await import("./firmware/updates.ts")).updatesSuite,
  },
  recorder: {
    about: "the history, RAM, cycles and pauses of a lift station's flight recorder, on the emulated Pico",
    rounds: 1,
    load: async () => (await import("./firmware/recorder.ts")).recorderSuite,
  },
  component: {
    about: "flash and RAM of the exported C sources (gcc-arm-none-eabi, gcc-riscv64-unknown-elf)",
    rounds: 1,
    load: async () => (await import("./firmware/component.ts")).componentSuite,
  },
  develop: {
    about: "from `tardi run`, and from a save under `tardi dev`, to running code (npm run build first)",
    rounds: 9,
    load: async () => (await import("./firmware/develop.ts")).developSuite,
  },
  builds: {
    about:
      "CPU time of a wrong pin, a test with and without --watch, releases, their comparison and Pico images, beside the last release (npm run build first)",
    rounds: 1,
    load: async () => (await import("./firmware/builds.ts")).buildsSuite,
  },
  start: {
    about:
      "CPU time from `npm start` until the boards connect, the first and the second time, beside the last release (Linux)",
    rounds: 1,
    load: async () => (await import("./firmware/start.ts")).startSuite,
  },
  lockfree: {
    about:
      "queues on shared memory between two threads, beside MessagePort and moodycamel (g++, libconcurrentqueue-dev)",
    rounds: 7,
    load: async () => (await import("./library/lockfree.ts")).lockfreeSuite,
  },
  concurrency: {
    about: "actors, transactional memory, channels and tasks, beside nact, Effect, piscina and bare workers",
    rounds: 7,
    load: async () => (await import("./library/concurrency.ts")).concurrencySuite,
  },
  raft: {
    about: "puts into three nodes with their logs synced, beside three etcd (Debian package etcd-server)",
    rounds: 5,
    load: async () => (await import("./consensus/raft.ts")).raftSuite,
  },
  agreement: {
    about: "puts into the replicated store by each protocol of consensus, with logs synced",
    rounds: 5,
    load: async () => (await import("./consensus/agreement.ts")).agreementSuite,
  },
  insight: {
    about:
      "anomalies and forecasts on public series; the isolation forest beside ml-isolation-forest; topology",
    rounds: 5,
    load: async () => (await import("./insight/insight.ts")).insightSuite,
  },
  failover: {
    about: "from kill -9 of the leader to the next acknowledged put, beside three etcd (etcd-server)",
    rounds: 1,
    load: async () => (await import("./consensus/failover.ts")).failoverSuite,
  },
  site: {
    about:
      "three gateways that copy each other's logs: ingest beside NATS JetStream (nats-server) and 0.5.0, takeover, catch-up",
    rounds: 5,
    load: async () => (await import("./site/site.ts")).siteSuite,
  },
  fleet: {
    about:
      "one fleet server for 200 sites and 100,000 devices, beside COPY and the last release (postgresql, mosquitto; npm run build first)",
    rounds: 3,
    load: async () => (await import("./fleet/fleet.ts")).fleetSuite,
  },
  uplink: {
    about: "5,000 readings a second through a model broker that allows 100 publishes a second, and an outage",
    rounds: 3,
    load: async () => (await import("./fleet/uplink.ts")).uplinkSuite,
  },
  idle: {
    about: "the CPU time of an idle node of three, beside the last release (Linux; npm run build first)",
    rounds: 1,
    load: async () => (await import("./site/idle.ts")).idleSuite,
  },
  "site-failover": {
    about: "from the failure of one of three nodes to new owners for its devices, with default settings",
    rounds: 5,
    load: async () => (await import("./site/failover.ts")).siteFailoverSuite,
  },
  transactions: {
    about: "commits of three processes with synced disks; locks beside their servers' own clients",
    rounds: 5,
    load: async () => (await import("./transactions/transactions.ts")).transactionsSuite,
  },
  proxy: {
    about: "`tardi proxy` with every policy on, beside @fastify/http-proxy and nginx (Debian package nginx)",
    rounds: 5,
    load: async () => (await import("./proxy/proxy.ts")).proxySuite,
  },
  "proxy-faults": {
    about:
      "failed requests in a rolling restart, a fast failure, a hang and a drain, beside HAProxy (haproxy; 8 minutes)",
    rounds: 5,
    load: async () => (await import("./proxy/faults.ts")).proxyFaultsSuite,
  },
  simulation: {
    about:
      "the CPU time of a simulated day of the cold chain and an hour of a group, beside the last release",
    rounds: 1,
    load: async () => (await import("./gateway/simulation.ts")).simulationSuite,
  },
  world: {
    about: "node-seconds with faults that a simulated cluster lives through in a minute",
    rounds: 3,
    load: async () => (await import("./consensus/world.ts")).worldSuite,
  },
  log: {
    about: "durable appends to the segment log, beside raw fdatasync and lmdb",
    rounds: 5,
    load: async () => (await import("./gateway/log.ts")).logSuite,
  },
};

const USAGE = `npm run bench -- SUITE [--json FILE] [--rounds N] [--scale SHARE] [--folder FOLDER]

Suites:
${Object.entries(SUITES)
  .map(([name, { about }]) => `  ${name.padEnd(8)} ${about}`)
  .join("\n")}

A full run is saved in bench/results, with its machine and commit. --scale takes a share of the usual work instead.
--folder is on the disk to measure (default build/).`;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      json: { type: "string" },
      rounds: { type: "string" },
      scale: { type: "string", default: "1" },
      folder: { type: "string", default: join(ROOT, "build") },
    },
  });
  const [name] = positionals;
  const suite = name === undefined ? undefined : SUITES[name];
  if (suite === undefined) {
    if (name !== undefined) note(`There is no suite "${name}".`);
    print(USAGE);
    return name === undefined ? 0 : 1;
  }
  const rounds = Number(values.rounds ?? suite.rounds);
  const scale = Number(values.scale);
  if (!Number.isInteger(rounds) || rounds < 1 || !(scale > 0)) {
    note("--rounds takes a whole number from 1, --scale a number above 0.");
    return 1;
  }
  mkdirSync(values.folder, { recursive: true });
  const folder = mkdtempSync(join(values.folder, "bench-"));
  try {
    const conditions = presentConditions();
    const run = await suite.load();
    const rows = await run({ rounds, scale, folder, say: note });
    print(formatRows(rows));
    if (scale === 1) {
      saveResults(name as string, { ...conditions, rounds, rows });
      note(`The results are in bench/results/${name}.json. \`npm run generate\` puts them into the manual.`);
    }
    if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(rows, null, 2)}\n`);
    return 0;
  } catch (error) {
    note(error instanceof Error ? error.message : String(error));
    return 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

// A suite that has failed may leave processes behind, which end only together with this one.
process.exit(await main());
