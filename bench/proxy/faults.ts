/**
 * `tardi proxy` with its defaults and HAProxy get the same faults at the same time. Each has three instances
 * of its own. Requests arrive at a fixed rate, so a side that fails quickly does not get more of them.
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "undici";
import { freePort } from "../../host/io/free-ports.ts";
import { installDebianPackages } from "../../scripts/testing/debian.ts";
import { Child, SOURCE_CLI } from "../support/child.ts";
import type { SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { FaultyInstance } from "./faulty-instance.ts";

const HAPROXY = "/usr/sbin/haproxy";
const PER_SECOND = 200;
/** The load runs so long before a fault, which lets the processes warm up, and so long after it. */
const BEFORE_MS = 4000;
const AFTER_MS = 1500;
/** Both sides probe once a second, so the rounds spread the beginning of a fault over this time. */
const PROBE_MS = 1000;

type Instances = readonly [FaultyInstance, ...FaultyInstance[]];

interface Fault {
  readonly name: string;
  /** `none` allows no failed request, and `half` allows half as many as the peer has. */
  readonly goal?: "none" | "half";
  /** How many checks an instance must pass before HAProxy uses it again. */
  readonly rise?: number;
  readonly run: (instances: Instances) => Promise<void>;
}

const FAULTS: readonly Fault[] = [
  {
    name: "a rolling restart",
    goal: "none",
    run: async (instances) => {
      for (const instance of instances) {
        await instance.stop();
        await sleep(600);
        await instance.start();
        await sleep(300);
      }
    },
  },
  { name: "a fast failure", goal: "half", run: ([one]) => one.behave({ work: 500, health: 500 }, 12_000) },
  {
    name: "a fast failure that the health route misses",
    // Its checks would bring the instance back every second. Five of them take our `openMs`.
    rise: 5,
    run: ([one]) => one.behave({ work: 500, health: 200 }, 12_000),
  },
  { name: "a hang", goal: "half", run: ([one]) => one.behave({ work: "hang", health: "hang" }, 12_000) },
  {
    name: "a drain",
    goal: "none",
    run: async ([one]) => {
      await one.behave({ work: 200, health: 503 }, 3000);
      await one.kill();
    },
  },
];

interface Side {
  readonly url: string;
  readonly child: Child;
  readonly instances: Instances;
}

interface Tally {
  sent: number;
  failed: number;
  failedGets: number;
}

export async function proxyFaultsSuite(options: SuiteOptions): Promise<BenchRow[]> {
  if (!installDebianPackages([{ name: "haproxy", proof: HAPROXY }]))
    throw new Error("This suite needs HAProxy.");
  const version = /\d+\.\d+\.\d+/.exec(String(spawnSync(HAPROXY, ["-v"]).stdout))?.[0] ?? "";
  const rows: BenchRow[] = [];
  for (const fault of FAULTS) {
    const ours: Tally = { sent: 0, failed: 0, failedGets: 0 };
    const peer: Tally = { sent: 0, failed: 0, failedGets: 0 };
    for (let round = 0; round < options.rounds; round += 1) {
      const sides = await Promise.all([startOurs(options), startHaproxy(options, fault)]);
      const beforeMs = BEFORE_MS + (PROBE_MS * round) / options.rounds;
      try {
        await Promise.all([suffer(sides[0], fault, beforeMs, ours), suffer(sides[1], fault, beforeMs, peer)]);
      } finally {
        await Promise.all(sides.map(({ child }) => child.kill()));
        await Promise.all(sides.flatMap(({ instances }) => instances.map((one) => one.kill())));
      }
      options.say(
        `${fault.name}: so far ${ours.failed} have failed with ours, and ${peer.failed} with HAProxy`,
      );
    }
    rows.push(rowOf(fault, ours, peer, version));
  }
  return rows;
}

function rowOf({ name, goal }: Fault, ours: Tally, peer: Tally, version: string): BenchRow {
  const least = goal === "half" ? 2 : 1;
  const row = benchRow({
    claim: `failed in ${name}`,
    unit: "requests",
    better: "less",
    ours: ours.failed,
    peer: { name: "HAProxy", version, value: peer.failed },
    ...(goal && { goal: least }),
    checksum: "",
    note: `ours got ${ours.sent} requests and failed ${ours.failedGets} GETs; HAProxy got ${peer.sent} and failed ${peer.failedGets}`,
  });
  // Zero has no ratio. It meets either goal, and nothing else meets the goal `none`.
  if (ours.failed === 0) return { ...row, ratio: least };
  return goal === "none" ? { ...row, ratio: 0 } : row;
}

/** Sends GET and POST requests through a fault, and repeats none. Throws if a POST has arrived twice. */
async function suffer({ url, instances }: Side, fault: Fault, beforeMs: number, tally: Tally): Promise<void> {
  const pool = new Pool(url);
  const call = async (id: number): Promise<void> => {
    // Runs of each method, because strict turns could fall into step with the turns of the instances.
    const request = id % 14 < 7 ? { method: "GET" } : { method: "POST", body: "{}" };
    const status = await pool.request({ ...request, path: `/items/${id}`, idempotent: false }).then(
      ({ statusCode, body }) => body.dump().then(() => statusCode),
      () => 0,
    );
    tally.sent += 1;
    if (status === 200) return;
    tally.failed += 1;
    if (request.method === "GET") tally.failedGets += 1;
  };
  const calls: Promise<void>[] = [];
  const beganMs = performance.now();
  const timer = setInterval(() => {
    const due = ((performance.now() - beganMs) * PER_SECOND) / 1000;
    while (calls.length < due) calls.push(call(calls.length));
  }, 1000 / PER_SECOND);
  try {
    await sleep(beforeMs);
    await fault.run(instances);
    await sleep(AFTER_MS);
  } finally {
    clearInterval(timer);
    await Promise.all(calls);
    await pool.close();
  }
  const posts = instances.flatMap((one) => one.posts);
  if (new Set(posts).size < posts.length) throw new Error(`In ${fault.name}, ${url} sent a POST twice.`);
}

function startInstances(): Promise<Instances> {
  return Promise.all([FaultyInstance.open(), FaultyInstance.open(), FaultyInstance.open()]);
}

async function startOurs({ folder, cli = SOURCE_CLI }: SuiteOptions): Promise<Side> {
  const instances = await startInstances();
  const services = [{ name: "it", urls: instances.map(({ port }) => `http://127.0.0.1:${port}`) }];
  const proxy = { port: 0, services, routes: [{ service: "it" }] };
  writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify({ proxy }));
  const child = Child.node("tardi proxy", [cli, "proxy", "--json"], folder);
  return { url: String((await child.next("listening")).url), child, instances };
}

/** HAProxy gets our timeout, attempts, balancing, probes and number of failures. */
async function startHaproxy({ folder }: SuiteOptions, { rise = 1 }: Fault): Promise<Side> {
  const instances = await startInstances();
  const port = await freePort();
  const lines = [
    "global",
    "nbthread 1",
    "maxconn 1000",
    "listen it",
    `bind 127.0.0.1:${port}`,
    "mode http",
    "monitor-uri /up",
    "timeout client 60s",
    "timeout connect 10s",
    "timeout server 10s",
    "balance leastconn",
    "retries 2",
    "option redispatch 1",
    "retry-on all-retryable-errors",
    "http-request disable-l7-retry if METH_POST",
    "option httpchk GET /healthz",
    `default-server check inter ${PROBE_MS} fall 1 rise ${rise}`,
    "default-server observe layer7 error-limit 5 on-error mark-down",
    ...instances.map((one, at) => `server s${at} 127.0.0.1:${one.port}`),
  ];
  const file = join(folder, "haproxy.cfg");
  writeFileSync(file, `${lines.join("\n")}\n`);
  const child = new Child("HAProxy", HAPROXY, ["-db", "-f", file]);
  const url = `http://127.0.0.1:${port}`;
  const isUp = (): Promise<boolean> =>
    fetch(`${url}/up`).then(
      ({ ok }) => ok,
      () => false,
    );
  while (!(await isUp())) {
    if (child.obituary !== undefined) throw new Error(child.obituary);
    await sleep(20);
  }
  return { url, child, instances };
}
