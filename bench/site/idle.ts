/**
 * What a node of a site of three costs while nothing happens. Our site and one of the last release run at the
 * same time, both from their bundles. It reads /proc, so it needs Linux.
 */
import { existsSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ROOT } from "../support/child.ts";
import type { GatewayProcess } from "../support/gateway-process.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import type { SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { startJoinedSite, untilShared } from "./joined-site.ts";

/** The nodes take their short leases after 30 s without trouble. */
const CALM_MS = 35_000;
const WINDOW_MS = 25_000;
const GOAL_PERCENT = 1;
/** The node that founded a site leads its store. */
const NODE_NAMES = ["the store's leader", "the first follower", "the second follower"];

export async function idleSuite({ folder, cli, scale, say }: SuiteOptions): Promise<BenchRow[]> {
  const programs = [cli ?? join(ROOT, "dist/cli.js"), join(lastRelease(say), "dist/cli.js")];
  if (!programs.every(existsSync))
    throw new Error("This suite measures the bundle. Run npm run build first.");
  await using stack = new AsyncDisposableStack();
  // If one site fails to start, the other must have finished starting before it can be stopped.
  const starts = programs.map((program) =>
    startJoinedSite({ folder: mkdtempSync(join(folder, "idle-")), cli: program }, stack),
  );
  await Promise.allSettled(starts);
  const sites = await Promise.all(starts);
  say("both sites run");
  await sleep(CALM_MS);
  const [ours = [], released = []] = await Promise.all(
    sites.map((nodes) => Promise.all(nodes.map((node) => percentOfCore(node, WINDOW_MS * scale)))),
  );
  // A site that has fallen apart could be very cheap.
  for (const nodes of sites) await untilShared(nodes);
  const common = { unit: "% of a core", better: "less", checksum: "3 nodes", note: "" } as const;
  const mean = (values: readonly number[]): number => values.reduce((sum, one) => sum + one) / values.length;
  return [
    benchRow({
      ...common,
      claim: "an idle node of three",
      ours: mean(ours),
      peer: { name: "goal", version: "", value: GOAL_PERCENT },
      goal: 1,
    }),
    benchRow({
      ...common,
      claim: "an idle node of three, beside the last release",
      ours: mean(ours),
      peer: { ...LAST_RELEASE, value: mean(released) },
    }),
    ...NODE_NAMES.map((claim, at) =>
      benchRow({
        ...common,
        claim,
        ours: ours[at] ?? 0,
        peer: { ...LAST_RELEASE, value: released[at] ?? 0 },
      }),
    ),
  ];
}

async function percentOfCore({ child }: GatewayProcess, forMs: number): Promise<number> {
  const fromMs = performance.now();
  const usedMs = child.cpuMs();
  await sleep(forMs);
  return (100 * (child.cpuMs() - usedMs)) / (performance.now() - fromMs);
}
