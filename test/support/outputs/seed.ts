/** Plays one seed of competing writers and faults, and has every output judged. */
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { addDevices } from "./devices.ts";
import { findFalseNotices } from "./false-alerts.ts";
import { Faults } from "./faults.ts";
import { type Failure, formatTime, GROUNDS, type Ground, judge, type Verdict } from "./judge.ts";
import { Rig } from "./rig.ts";
import { DEVICE_SETTINGS, drawPlans, writeRules } from "./settings.ts";
import { Story } from "./story.ts";
import { compete } from "./writers.ts";

const HOUR_MS = 3_600_000;
/** Nothing new happens in this time at the end, so that the last runs and faults can end. */
const CALM_MS = 900_000;

const ALERTS = { receivers: [{ name: "phone", type: "webhook", url: "http://phone.invalid" }] };
const EXTERNAL = { mqtt: { mode: "external", url: "mqtt://broker.invalid" } };

/** Fewer notifications than this share may be false, over a batch of seeds. */
export const FALSE_SHARE_MAX = 1 / 20;

/** Every fourth seed has three nodes. Two of three have an external broker. `minutes` ends the story early. */
export async function playSeed(seed: number, { isTold = false, minutes = Number.POSITIVE_INFINITY } = {}) {
  const story = new Story();
  await using world: World = new World({ seed, log: (line) => story.note(world.clock.monotonicMs(), line) });
  const random = world.random.fork("workload");
  const plans = drawPlans(random);
  const set = {
    plain: DEVICE_SETTINGS.plain,
    ...(plans.some(({ name }) => name === "coil") && DEVICE_SETTINGS),
    ...writeRules(plans),
    alerts: ALERTS,
    ...(seed % 3 > 0 && EXTERNAL),
  };
  const site = await new SimulatedSite(world, { nodes: seed % 4 === 0 ? 3 : 1, set }).open();
  const bridge = site.addZigbeeBridge({
    hasHomeAssistant: random.chance(0.6),
    hasBattery: random.chance(0.3),
  });
  const rig = new Rig(site, bridge, plans, await addDevices(site, bridge, plans));
  if (isTold) story.followBeliefs(rig);
  await world.pass("3m");
  const endMs = Math.min(HOUR_MS + random.below(1.25 * HOUR_MS), minutes * 60_000);
  for (const output of rig.outputs)
    world.after(0, () => compete(rig, output, random.fork(output.name), endMs - CALM_MS));
  world.after(0, () => new Faults(rig, random.fork("devices")).hitDevices(endMs - CALM_MS));
  world.after(0, () => new Faults(rig, random.fork("nodes")).hitNodes(endMs - CALM_MS));
  world.after(0, () => new Faults(rig, random.fork("links")).hitLinks(endMs - CALM_MS));
  await world.pass(endMs - rig.nowMs);
  const judged = rig.outputs.map((output) => ({ output, verdict: judge(rig.ledger, output, endMs) }));
  const verdicts = judged.map(({ verdict }) => verdict);
  const counts = rig.outputs.flatMap(({ hardware }) => hardware.commands ?? []);
  return {
    verdicts,
    failures: verdicts.flatMap(({ failure }) => failure ?? []),
    notices: rig.ledger.notices.length,
    falseNotices: findFalseNotices(rig.ledger, judged),
    /** These count the commands to other vendors' relays. */
    commands: counts.reduce((sum, { all }) => sum + all, 0),
    needlessCommands: counts.reduce((sum, { needless }) => sum + needless, 0),
    tell: (failure: Failure): string[] => story.tell(rig, failure),
  };
}

export function describeFailure(seed: number, { output, atMs, rule, text }: Failure): string {
  return `seed ${seed} ${output} ${formatTime(atMs)} ${rule}: ${text}`;
}

/** Returns the share of the judged time that has passed on this ground. */
export function measureShare(verdicts: readonly Verdict[], ground: Ground): number {
  const sum = (one: Ground): number => verdicts.reduce((ms, { spentMs }) => ms + (spentMs.get(one) ?? 0), 0);
  return sum(ground) / GROUNDS.reduce((ms, one) => ms + sum(one), 0);
}
