/**
 * How long a site that was set up by invitation needs, with default settings, until the devices of a failed
 * node have new owners. The node is frozen, so that like a machine without power it closes no connection.
 */
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SOURCE_CLI } from "../support/child.ts";
import { median, type SuiteOptions, spread } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { startJoinedSite, untilShared } from "./joined-site.ts";

/** The nodes take their short leases after 30 s without trouble. */
const CALM_MS = 40_000;
const GOAL_MS = 3000;
/** The node that founded the site leads its store. */
const CASES = [
  { node: 2, who: "a follower" },
  { node: 0, who: "the store's leader" },
];

export async function siteFailoverSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const timesMs = CASES.map((): number[] => []);
  for (let round = 1; round <= options.rounds; round += 1) {
    options.say(`round ${round}`);
    await Promise.all(CASES.map(async ({ node }, at) => timesMs[at]?.push(await failoverMs(node, options))));
  }
  return CASES.map(({ who }, at) =>
    benchRow({
      claim: `from the failure of ${who} to new owners`,
      unit: "ms",
      ours: median(timesMs[at] ?? []),
      peer: { name: "goal", version: "", value: GOAL_MS },
      better: "less",
      goal: 1,
      checksum: String(options.rounds),
      note: `${spread(timesMs[at] ?? [])} ms`,
    }),
  );
}

async function failoverMs(node: number, { folder, cli = SOURCE_CLI, scale }: SuiteOptions): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const nodes = await startJoinedSite({ folder: mkdtempSync(join(folder, "failover-")), cli }, stack);
  // A random moment, so that the failure falls anywhere between two renewals.
  await sleep(CALM_MS * scale + Math.random() * 1000);
  for (const { child } of nodes.splice(node, 1)) {
    process.kill(child.pid, "SIGSTOP");
    stack.defer(() => child.kill());
  }
  const failedMs = performance.now();
  await untilShared(nodes);
  return performance.now() - failedMs;
}
