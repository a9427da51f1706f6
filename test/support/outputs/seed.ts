/** Plays one seed of competing writers and faults, and has every output judged. */
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { addDevices } from "./devices.ts";
import { Faults } from "./faults.ts";
import { type Failure, formatTime, GROUNDS, type Ground, judge, type Verdict } from "./judge.ts";
import { Rig } from "./rig.ts";
import { DEVICE_SETTINGS, drawPlans, writeRules } from "./settings.ts";
import { Story } from "./story.ts";
import { compete } from "./writers.ts";

const HOUR_MS = 3_600_000;
/** Nothing new happens in this time at the end, so that the last runs and faults can end. */
const CALM_MS = 900_000;

/** Every fourth seed has three nodes. */
export async function playSeed(seed: number, { isTold = false } = {}) {
  const story = new Story();
  await using world: World = new World({ seed, log: (line) => story.note(world.clock.monotonicMs(), line) });
  const random = world.random.fork("workload");
  const plans = drawPlans(random);
  const set = { ...DEVICE_SETTINGS, ...writeRules(plans) };
  const site = await new SimulatedSite(world, { nodes: seed % 4 === 0 ? 3 : 1, set }).open();
  const rig = new Rig(site, plans, await addDevices(site));
  if (isTold) story.followBeliefs(rig);
  await world.pass("3m");
  const endMs = 2 * HOUR_MS + random.below(HOUR_MS / 4);
  for (const output of rig.outputs)
    world.after(0, () => compete(rig, output, random.fork(output.name), endMs - CALM_MS));
  world.after(0, () => new Faults(rig, random.fork("devices")).hitDevices(endMs - CALM_MS));
  world.after(0, () => new Faults(rig, random.fork("nodes")).hitNodes(endMs - CALM_MS));
  await world.pass(endMs - rig.nowMs);
  const verdicts = rig.outputs.map((output) => judge(rig.ledger, output, endMs));
  return {
    verdicts,
    failures: verdicts.flatMap(({ failure }) => failure ?? []),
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
