/**
 * `tardi proxy` with every policy on (token and role, two rate limits, bulkhead, breaker, time-out, retry
 * budget, a canary that is judged, metrics), beside @fastify/http-proxy and nginx, which only pass on. Each
 * is one process before the same service, whose answers have 1 KB.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Child, SOURCE_CLI } from "../support/child.ts";
import {
  interleave,
  median,
  type SuiteOptions,
  sameChecksum,
  scaled,
  versionOf,
} from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { type Load, load } from "./load.ts";

export const PEER_PROCESS = join(import.meta.dirname, "peer-process.ts");
const NGINX = "/usr/sbin/nginx";
const REQUESTS = 6400;
const FEW = 32;
const MANY = 1000;

interface Side {
  readonly child: Child;
  readonly url: string;
}

type Round = Load & { readonly cpuUs: number };

export async function proxySuite(options: SuiteOptions): Promise<BenchRow[]> {
  const { folder, cli = SOURCE_CLI } = options;
  const children: Child[] = [];
  const start = async (name: string, args: readonly string[]): Promise<Side> => {
    const child = Child.node(name, args, folder);
    children.push(child);
    return { child, url: String((await child.next("listening")).url) };
  };
  try {
    const { url } = await start("service", [PEER_PROCESS]);
    writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(configFor(url)));
    const added = execFileSync(
      process.execPath,
      [cli, "token", "add", "bench", "--role", "viewer", "--json"],
      { cwd: folder },
    );
    const headers = { authorization: `Bearer ${/tardi_[\w-]+/.exec(String(added))?.[0]}` };
    const sides = {
      ours: await start("tardi proxy", [cli, "proxy", "--json"]),
      fastify: await start("@fastify/http-proxy", [PEER_PROCESS, url]),
      nginx: await startNginx(folder, url, children),
    };
    const few = await measure(sides, { ...options, headers, connections: FEW });
    const connections = scaled(MANY, options.scale, 4);
    const many = await measure(sides, {
      ...options,
      rounds: Math.min(options.rounds, 3),
      headers,
      connections,
    });
    const perRequestUs = ({ wallMs, tookMs }: Round): number => (wallMs * 1000) / tookMs.length;
    const p99 = ({ tookMs }: Round): number => tookMs[Math.floor(tookMs.length * 0.99)] ?? 0;
    return [
      ...rows(few, { claim: `time a request, ${FEW} connections`, unit: "µs", of: perRequestUs, goal: 0.87 }),
      ...rows(few, { claim: "processor time a request", unit: "µs", of: ({ cpuUs }) => cpuUs, goal: 0.87 }),
      ...rows(few, { claim: `p99, ${FEW} connections`, unit: "ms", of: p99 }),
      ...rows(many, { claim: `p99, ${connections} connections held, none failed`, unit: "ms", of: p99 }),
    ];
  } finally {
    await Promise.all(children.map((child) => child.stop()));
  }
}

function configFor(url: string): object {
  const perSecond = 1_000_000;
  return {
    proxy: {
      port: 0,
      services: ["stable", "next"].map((name) => ({ name, urls: [url], perSecond, answerKbMax: 64 })),
      // A canary that the machine's noise took back would leave less to do.
      routes: [{ path: "/a", service: "stable", perSecond, canary: { service: "next", slowerTimes: 1000 } }],
    },
  };
}

/** Throws when a request failed or a connection was dropped. */
function measure(
  sides: Readonly<Record<string, Side>>,
  options: SuiteOptions & { readonly connections: number; readonly headers: Record<string, string> },
): Promise<Map<string, Round[]>> {
  const { connections, headers, rounds, scale, say } = options;
  const each = Math.ceil(scaled(REQUESTS, scale) / connections);
  const round = async (name: string, { child, url }: Side): Promise<Round> => {
    say(`${name}, ${connections} connections`);
    const beforeS = child.usage().cpuS;
    const done = await load(url, { connections, headers, goesOn: (made) => made < each });
    if (done.failures.length > 0 || done.connections !== connections)
      throw new Error(
        `${name} took ${done.connections} connections, and failed: ${done.failures.slice(0, 3)}`,
      );
    return { ...done, cpuUs: ((child.usage().cpuS - beforeS) * 1e6) / done.tookMs.length };
  };
  return interleave(
    rounds,
    Object.fromEntries(Object.entries(sides).map(([name, side]) => [name, () => round(name, side)])),
  );
}

function rows(
  rounds: ReadonlyMap<string, readonly Round[]>,
  { claim, unit, of, goal }: { claim: string; unit: string; of: (round: Round) => number; goal?: number },
): BenchRow[] {
  const value = (name: string): number => median((rounds.get(name) ?? []).map(of));
  const checksum = sameChecksum(
    Object.fromEntries([...rounds].map(([name, all]) => [name, all[0]?.checksum ?? 0])),
  );
  const common = { unit, ours: value("ours"), better: "less", checksum, note: "" } as const;
  const nginxVersion = /[\d.]+/.exec(String(spawnSync(NGINX, ["-v"]).stderr))?.[0] ?? "";
  const fastify = {
    name: "@fastify/http-proxy",
    version: versionOf("@fastify/http-proxy"),
    value: value("fastify"),
  };
  return [
    benchRow({ ...common, claim, peer: fastify, ...(goal && { goal }) }),
    benchRow({
      ...common,
      claim: `${claim}, beside nginx`,
      peer: { name: "nginx", version: nginxVersion, value: value("nginx") },
    }),
  ];
}

/** Without a master, so that the child is the process that works. */
async function startNginx(folder: string, upstream: string, children: Child[]): Promise<Side> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const lines = [
    "daemon off; master_process off; pid nginx.pid; events { worker_connections 8192; }",
    `http { access_log off; keepalive_requests 1000000; ${temporary.join(" ")}`,
    `upstream service { server ${new URL(upstream).host}; keepalive 1024; keepalive_requests 1000000; }`,
    `server { listen 127.0.0.1:${port} backlog=4096;`,
    'location / { proxy_pass http://service; proxy_http_version 1.1; proxy_set_header Connection ""; } } }',
  ];
  writeFileSync(join(folder, "nginx.conf"), lines.join("\n"));
  const child = new Child("nginx", NGINX, ["-p", folder, "-e", "stderr", "-c", join(folder, "nginx.conf")]);
  children.push(child);
  const url = `http://127.0.0.1:${port}`;
  while ((await load(url, { connections: 1, goesOn: (made) => made < 1 })).failures.length > 0) {
    if (child.obituary !== undefined) throw new Error(`${child.obituary} (Debian package nginx)`);
    await sleep(20);
  }
  return { child, url };
}
