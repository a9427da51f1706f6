/**
 * The ways to agree, in one run. Each protocol of a log runs the replicated store in processes of its own,
 * with synced disks, and they take turns at the puts of the suite "raft".
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Child, ROOT, SOURCE_CLI } from "../support/child.ts";
import { startCluster } from "../support/cluster-process.ts";
import type { Cluster } from "../support/etcd.ts";
import {
  interleave,
  median,
  type SuiteOptions,
  sameChecksum,
  scaled,
  short,
  spread,
} from "../support/measure.ts";
import { type BenchRow, benchRow, type RowInput } from "../support/rows.ts";
import { gossipRows } from "./gossip.ts";
import { type RaftRound, roundOf } from "./raft.ts";

const PROTOCOLS = ["raft", "paxos", "fast-paxos", "pbft"] as const;

interface Load extends Pick<RowInput, "unit" | "better"> {
  readonly concurrency: number;
  readonly count: number;
  readonly what: string;
  readonly figure: (round: RaftRound) => number;
  readonly bound: number;
}

const LOADS: readonly Load[] = [
  {
    concurrency: 1,
    count: 1000,
    what: "put of 64 B, p50",
    figure: ({ p50Ms }) => p50Ms,
    unit: "ms",
    better: "less",
    bound: 1,
  },
  {
    concurrency: 256,
    count: 40_000,
    what: "puts of 64 B",
    figure: ({ perSecond }) => perSecond,
    unit: "1/s",
    better: "more",
    bound: 10_000,
  },
];

interface Side {
  readonly name: string;
  readonly cluster: Cluster;
  readonly client: Child;
}

export async function agreementSuite(options: SuiteOptions): Promise<BenchRow[]> {
  return [...(await logRows(options)), ...gossipRows({ members: scaled(500, options.scale, 16) })];
}

async function logRows(options: SuiteOptions): Promise<BenchRow[]> {
  const { cli = SOURCE_CLI } = options;
  const children: Child[] = [];
  try {
    const sides: Side[] = [];
    for (const name of PROTOCOLS) {
      const folder = join(options.folder, name);
      mkdirSync(folder, { recursive: true });
      const cluster = await startCluster({ folder, cli, consensus: name });
      const client = Child.node(`client of ${name}`, [join(ROOT, "bench/consensus/kv-load.ts")]);
      children.push(...cluster.children, client);
      sides.push({ name, cluster, client });
    }
    const rows: BenchRow[] = [];
    for (const load of LOADS) rows.push(...(await loadRows(sides, load, options)));
    return rows;
  } catch (error) {
    const obituaries = children.map((child) => child.obituary).filter((text) => text !== undefined);
    throw new Error([...obituaries, (error as Error).message].join("\n"), { cause: error });
  } finally {
    await Promise.all(children.map((child) => child.stop().catch(() => undefined)));
  }
}

async function loadRows(
  sides: readonly Side[],
  { concurrency, count, what, figure, unit, better, bound }: Load,
  { rounds, scale, say }: SuiteOptions,
): Promise<BenchRow[]> {
  const job = { store: "ours", count: scaled(count, scale, 10), concurrency } as const;
  const turns = sides.map(({ name, cluster, client }) => {
    const turn = async (round: number): Promise<RaftRound> => {
      const result = await roundOf(cluster, client, { ...job, round });
      const told = `${short(result.perSecond)}/s, p50 ${short(result.p50Ms)} ms`;
      say(`round ${round}/${rounds} ${name} at ${concurrency}: ${told}`);
      return result;
    };
    return [name, turn] as const;
  });
  const results = [...(await interleave(rounds, Object.fromEntries(turns)))];
  const sums = results.map(([name, all]) => [name, all.at(-1)?.checksum ?? 0] as const);
  const checksum = sameChecksum(Object.fromEntries(sums));
  // The bound is for protocols that bear crashes alone: PBFT stands beside Raft, without a goal.
  const raft = median(results[0]?.[1].map(figure) ?? []);
  return results.map(([name, all]) =>
    benchRow({
      ...{ claim: `${name}: ${what}, ${concurrency} under way`, unit, better, checksum },
      ours: median(all.map(figure)),
      ...(name === "pbft"
        ? { peer: { name: "raft", version: "", value: raft } }
        : { peer: { name: "bound", version: "", value: bound }, goal: 1 }),
      note: `rounds ${spread(all.map(figure))}; the nodes take ${short(median(all.map(({ cpuUs }) => cpuUs)))} us a put`,
    }),
  );
}
