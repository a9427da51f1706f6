/**
 * What a program pays for having policies at all, beside cockatiel and opossum: time from nothing to the
 * first answer, bytes installed, and memory after millions of calls. Each side is a process of its own, which
 * prints its figures.
 */
import { execFileSync } from "node:child_process";
import { cpSync, globSync, statSync } from "node:fs";
import { join } from "node:path";
import { buildCorePackage, CORE_PACKAGE } from "../../scripts/packaging/core-package.ts";
import { ROOT } from "../support/child.ts";
import {
  hex,
  interleave,
  median,
  type SuiteOptions,
  scaled,
  short,
  spread,
  versionOf,
} from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const CALLS = 10_000_000;
/** A start lasts milliseconds, and two of the same side may differ twofold: a median needs many. */
const STARTS_A_ROUND = 25;
const MB = 1e6;
/** Built anew for each measurement. */
const PROGRAM = join(ROOT, "build/library-bench");
const PACKAGE = join(PROGRAM, "node_modules", CORE_PACKAGE);

const importing = (
  entry: string,
): string => `const { circuitBreaker } = await import("${CORE_PACKAGE}/${entry}");
    const breaker = circuitBreaker();
    const call = (work) => breaker.execute(work);`;

/** A module that makes `call`, a breaker around async work. All are found by name, which takes its time. */
const SIDES = {
  policy: importing("policy"),
  breaker: importing("breaker"),
  cockatiel: `const { circuitBreaker, ConsecutiveBreaker, handleAll } = await import("cockatiel");
    const breaker = circuitBreaker(handleAll, { halfOpenAfter: 10_000, breaker: new ConsecutiveBreaker(5) });
    const call = (work) => breaker.execute(work);`,
  opossum: `const { default: Opossum } = await import("opossum");
    const breaker = new Opossum((work) => work(), { timeout: false });
    const call = (work) => breaker.fire(work);`,
};
type Side = keyof typeof SIDES;
const PEERS = ["cockatiel", "opossum"] as const;
const SIDE_NAMES: readonly Side[] = ["policy", "breaker", ...PEERS];
/** What whoever leaves the peer imports: cockatiel has all policies, opossum is a breaker. */
const INSTEAD = { cockatiel: "policy", opossum: "breaker" } as const;

interface Told {
  readonly firstMs: number;
  readonly rssBytes: number;
  readonly sum: number;
}

export async function libraryRows(options: SuiteOptions): Promise<BenchRow[]> {
  await buildCorePackage(PACKAGE);
  for (const peer of PEERS)
    cpSync(join(ROOT, "node_modules", peer), join(PROGRAM, "node_modules", peer), { recursive: true });
  options.say("time to a first answer");
  const starts = await interleave(
    options.rounds * scaled(STARTS_A_ROUND, options.scale),
    Object.fromEntries(SIDE_NAMES.map((side) => [side, () => tell(side, 1)])),
  );
  const calls = scaled(CALLS, options.scale, 1000);
  options.say(`memory after ${short(calls)} calls`);
  const memories = new Map(SIDE_NAMES.map((side) => [side, tell(side, calls)]));
  return PEERS.flatMap((peer) => {
    const about = { name: peer, version: versionOf(peer) };
    const row = (
      claim: string,
      unit: string,
      note: string,
      [ours, theirs]: readonly [number, number],
      sum: number,
    ) =>
      benchRow({
        claim,
        unit,
        better: "less",
        ours,
        peer: { ...about, value: theirs },
        checksum: hex(sum),
        note,
      });
    const first = (side: Side) => (starts.get(side) ?? []).map(({ firstMs }) => firstMs);
    const memory = (side: Side) => memories.get(side) ?? { rssBytes: Number.NaN, sum: 0 };
    return [
      row(
        `cold start beside ${peer}`,
        "ms",
        `from the import of /${INSTEAD[peer]} to the first answer of a breaker, each in a new process; rounds ours ${spread(first(INSTEAD[peer]))}, theirs ${spread(first(peer))}`,
        [median(first(INSTEAD[peer])), median(first(peer))],
        1,
      ),
      row(
        `installed size beside ${peer}`,
        "KB",
        "bytes of all files; ours has hashes, statistics, clocks and rings too",
        [bytesOf(PACKAGE) / 1000, bytesOf(join(ROOT, "node_modules", peer)) / 1000],
        1,
      ),
      row(
        `memory after ${short(calls)} calls beside ${peer}`,
        "MB",
        "resident, one breaker around async work, after a collection",
        [memory(INSTEAD[peer]).rssBytes / MB, memory(peer).rssBytes / MB],
        memory(INSTEAD[peer]).sum,
      ),
    ];
  });
}

function tell(side: Side, calls: number): Told {
  const source = `const began = performance.now();
    ${SIDES[side]}
    let sum = await call(async () => 1);
    const firstMs = performance.now() - began;
    for (let index = 1; index < ${calls}; index += 1) {
      sum = (sum + (await call(async () => index))) >>> 0;
      // A program's event loop turns now and then.
      if (index % 1000 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    gc();
    console.log(JSON.stringify({ firstMs, rssBytes: process.memoryUsage().rss, sum }));
    process.exit();`;
  const args = ["--expose-gc", "--input-type=module", "-e", source];
  return JSON.parse(execFileSync(process.execPath, args, { cwd: PROGRAM, encoding: "utf8" })) as Told;
}

function bytesOf(folder: string): number {
  const files = globSync("**/*", { cwd: folder, withFileTypes: true }).filter((file) => file.isFile());
  return files.reduce((sum, file) => sum + statSync(join(file.parentPath, file.name)).size, 0);
}
