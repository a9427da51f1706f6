/** Says what a desired state or a job would change, by what the sites last reported. It saves nothing. */
import type { Static } from "typebox";
import { isGroup, tagOf } from "../../model/tags.ts";
import { planOf, type SiteFacts } from "../desired/plan.ts";
import { DIFFERENCES_MAX, readDesired, readFacts } from "../desired/review.ts";
import { checkedDesired, type Desired, type NewDesired } from "../desired/wanted.ts";
import type { Sites } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import type { Preview } from "../types.ts";
import { checkedJob, earlyWaves, type JobRequest } from "../waves/jobs.ts";
import { paceOf, paceOfRules } from "../waves/turns.ts";

export async function previewDesired(query: Query, request: Static<typeof NewDesired>): Promise<Preview> {
  const desired = await checkedDesired(query, request);
  const { wanted } = desired;
  const all = (await readDesired(query)).map((one) => one.request);
  const before = all.find((one) => one.wanted.tag === wanted.tag)?.wanted.rules ?? [];
  const after = wanted.rules ?? [];
  const names = new Set([...before, ...after].map(({ name }) => name));
  const rules = [...names].flatMap((name): Preview["rules"] => {
    const [old, next] = [before, after].map((list) => list.find((one) => one.name === name));
    if (JSON.stringify(old) === JSON.stringify(next)) return [];
    return [{ name, change: old === undefined ? "added" : next === undefined ? "removed" : "changed" }];
  });
  const facts = await readFacts(query, null, [wanted.tag]);
  return {
    ...compare(desired, all, facts),
    ...paceOf(wanted),
    rules,
    rulesWatchMs: paceOfRules(wanted).watchMs,
  };
}

export async function previewJob(query: Query, request: JobRequest, allowed: Sites): Promise<Preview> {
  const { sites, target, release } = await checkedJob(query, request, allowed);
  const { settings, rollout, waves } = request;
  const tag = isGroup(target) ? tagOf(target) : "";
  const wanted = {
    tag,
    settings: settings?.desired ?? {},
    ...(rollout && { rollout }),
    ...(waves && { waves }),
  };
  const facts = await readFacts(query, sites, [tag], target);
  // A job leaves the rules alone, and its target may be a single device.
  for (const [site, one] of facts)
    facts.set(site, {
      ...one,
      rules: {},
      devices: one.devices.map((device) => ({ ...device, tags: [tag] })),
    });
  return { ...compare({ wanted, release }, [], facts), ...paceOf(request), rules: [] };
}

function compare(
  desired: Desired,
  all: readonly Desired[],
  factsBySite: ReadonlyMap<string, SiteFacts>,
): Pick<Preview, "devices" | "conforming" | "waves" | "sites"> {
  const plans = [...factsBySite].map(([site, facts]) => ({ site, ...planOf(desired, all, facts) }));
  const sites = plans
    .filter(({ differences }) => differences.length > 0)
    .map(({ site, differences }) => ({
      site,
      total: differences.length,
      differences: differences.slice(0, DIFFERENCES_MAX),
    }));
  const early = earlyWaves(plans.filter(({ devices }) => devices > 0).length, desired.wanted.waves);
  return {
    devices: plans.reduce((sum, { devices }) => sum + devices, 0),
    conforming: plans.reduce((sum, { conforming }) => sum + conforming, 0),
    waves: [...new Set([...early, sites.length])]
      .filter((size) => size > 0 && size <= sites.length)
      .sort((a, b) => a - b),
    sites,
  };
}
