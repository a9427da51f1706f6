/** The faults that can befall a site. Each lasts for the given time, and ends with three running nodes. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "mqtt";
import type { SeededRandom } from "../../host/simulation/machine/random.ts";
import { until } from "../support/until.ts";
import { dropPackets, LOGIN, type Site } from "./site.ts";
import type { SiteNode } from "./site-node.ts";

export interface FaultOptions {
  readonly site: Site;
  readonly node: SiteNode;
  readonly forMs: number;
  readonly random: SeededRandom;
}
export type Fault = (options: FaultOptions) => Promise<void>;

/** A starved node runs for this share of the time, in slices between which it is stopped. */
const STARVED_SHARE = 0.05;
const STARVED_GAP_MS = { min: 500, max: 6000 };
/** An operator lets this time pass after another fault before giving up a node or a site. */
const CALM_MS = 15_000;
const LIMIT = { limitMs: 180_000 };

/** `loses` says which packets between the node and the two others are dropped. Devices reach all nodes. */
function partition(loses: "both" | "incoming" | "outgoing"): Fault {
  return async ({ site, node, forMs }) => {
    const others = site.othersThan(node);
    const fromOthers = others.map(({ address }) => address);
    const repairs = await Promise.all([
      ...(loses === "outgoing" ? [] : [dropPackets(node.host, fromOthers)]),
      ...(loses === "incoming" ? [] : others.map(({ host }) => dropPackets(host, [node.address]))),
    ]);
    await sleep(forMs);
    await Promise.all(repairs.map((repair) => repair()));
  };
}

/** Stops and continues the process, as a CPU quota does, but with longer periods and without a cgroup. */
const starve: Fault = async ({ node, forMs, random }) => {
  // The number of slices depends on the machine, so they must not use up the schedule's random numbers.
  const gaps = random.fork("starvation");
  const endMs = performance.now() + forMs;
  while (performance.now() < endMs) {
    const gapMs = STARVED_GAP_MS.min + gaps.below(STARVED_GAP_MS.max - STARVED_GAP_MS.min);
    node.signal("SIGSTOP");
    await sleep(gapMs * (1 - STARVED_SHARE));
    node.signal("SIGCONT");
    await node.letRun(gapMs * STARVED_SHARE);
  }
};

const kill: Fault = async ({ site, node, forMs }) => {
  site.noteUnable(node);
  await node.stop("SIGKILL");
  await sleep(forMs);
  await node.start();
};

/** Allocations fail while the node serves, until it gives up. Unlike a kill, this runs its error paths. */
const exhaustMemory: Fault = async ({ site, node, forMs }) => {
  site.noteUnable(node);
  let hasEnded = false;
  void node.limitMemory().then(() => {
    hasEnded = true;
  });
  await until("the node has run out of memory", () => hasEnded, LIMIT);
  await sleep(forMs);
  await node.start();
};

/** The time counts from when the node reports the full disk. */
const fillDisk: Fault = async ({ site, node, forMs }) => {
  site.noteUnable(node);
  const logged = node.log.length;
  // The log has reserved space ahead. Wide messages at QoS 0, which are in no ledger, use it up.
  const ballast = connect(`mqtt://${node.address}`, { ...LOGIN, queueQoSZero: false });
  ballast.on("error", () => undefined);
  const wide = JSON.stringify(
    Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`k${at}`, at + 0.1])),
  );
  const timer = setInterval(() => {
    node.fillDisk();
    for (let index = 0; index < 6; index += 1) ballast.publish(`meter/ballast-${index}`, wide);
  }, 100);
  await until(`${node.name} reports its full disk`, () => node.log.includes("DISK_FULL", logged), LIMIT);
  clearInterval(timer);
  ballast.end(true);
  node.fillDisk();
  await sleep(forMs);
  node.freeDisk();
};

/** The node is removed while it runs, and is left running. Then an empty machine joins in its place. */
const remove: Fault = async ({ site, node, forMs }) => {
  const [inviter] = site.othersThan(node);
  await sleep(CALM_MS);
  site.noteUnable(node);
  node.isSupervised = false;
  await inviter.tardi("cluster", "remove", node.name);
  await sleep(forMs);
  await node.stop("SIGKILL");
  node.wipe();
  await site.join(node, inviter);
  await site.untilAllVote();
};

/**
 * All three disks are lost, and the site is built again from one node's backup. The devices pause before the
 * backup, because a backup cannot know what is acknowledged or forwarded between it and the loss.
 */
const restore: Fault = async ({ site, node, forMs }) => {
  const [first, ...others] = site.nodes;
  const backup = join(site.root, "backup.tar.gz");
  await sleep(forMs);
  await site.order("pause");
  await until("every reading is acknowledged and forwarded before the backup", () => site.isDrained(), LIMIT);
  await sleep(CALM_MS);
  await node.tardi("backup", backup);
  await Promise.all(site.nodes.map((each) => each.stop("SIGKILL")));
  for (const each of site.nodes) each.wipe();
  site.noteUnable(site.confinedNode);
  site.configureFirst();
  await first.tardi("restore", backup);
  await first.start();
  await site.order("measure");
  for (const other of others) await site.join(other, first);
  await site.untilAllVote();
};

export const FAULTS = {
  partition: partition("both"),
  "lost incoming packets": partition("incoming"),
  "lost outgoing packets": partition("outgoing"),
  starvation: starve,
  kill,
  "no memory": exhaustMemory,
  "full disk": fillDisk,
  removal: remove,
  restore,
} as const satisfies Record<string, Fault>;
export type FaultName = keyof typeof FAULTS;
