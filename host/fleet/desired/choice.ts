/** Shows a person how a server that is behind differs from the sites, and carries out their choice. */
import { hash } from "node:crypto";
import { type Static, Type } from "typebox";
import { requestError } from "../../../protocols/error.ts";
import type { Generation } from "../../../protocols/uplink.ts";
import { fields, oneOf } from "../../model/operations/schema-parts.ts";
import { planOf } from "../desired/plan.ts";
import { DIFFERENCES_MAX, readDesired, readFacts } from "../desired/review.ts";
import { addGeneration } from "../generations/generations.ts";
import { BEHIND, IS_OPEN, LOCK_HOLD } from "../generations/hold.ts";
import { msOf } from "../queries/queries.ts";
import type { Connections, Query } from "../storage/database.ts";
import type { BehindView, Difference } from "../types.ts";

export const Choice = fields({
  keep: oneOf(["sites", "server"]),
  seen: Type.String({ maxLength: 64, description: "The field `seen` of the difference that you have read" }),
});

interface Reason {
  readonly key: string;
  readonly value: {
    readonly sinceMs: number;
    readonly cause?: BehindView["cause"];
    readonly generation?: Generation;
  };
}

/** Resolves with null unless the server waits for a choice. */
export async function showBehind(query: Query): Promise<BehindView | null> {
  const reasons = await query<Reason>(`${BEHIND} order by key`);
  if (reasons.length === 0) return null;
  const sinceMs = Math.min(...reasons.map(({ value }) => value.sinceMs));
  const rows = await query<{ site: string; isHeard: boolean; jobs: string[] }>(
    `select site, ${msOf("last_seen")} >= $1 as "isHeard",
       array(select 'Job ' || id || ' is unfinished: ' || (request->>'title') from fleet.job_sites s join fleet.jobs j on id = job
         where s.site = t.site and state in ('waiting', 'running') and not request ? 'wanted' and ${IS_OPEN} order by id) as jobs
     from fleet.sites t where retired is null and not is_expected order by site`,
    [sinceMs],
  );
  const desired = await readDesired(query);
  const all = desired.map(({ request }) => request);
  const tags = all.map(({ wanted }) => wanted.tag);
  const factsBySite = await readFacts(query, null, tags);
  const sites = rows.flatMap(({ jobs, ...row }) => {
    const facts = factsBySite.get(row.site);
    if (facts === undefined) return [];
    const ofStates = desired
      .filter(({ isStopped }) => !isStopped)
      .flatMap(({ request }) =>
        planOf(request, all, facts).differences.map(({ device, what }) => ({
          device,
          what: `${what} (tag:${request.wanted.tag})`,
        })),
      );
    const unknown = Object.keys(facts.rules ?? {})
      .filter((tag) => !tags.includes(tag))
      .map((tag) => ({
        what: `It has rules for tag:${tag}`,
        why: "The server does not know them, so they stay.",
      }));
    const differences: Difference[] = [...jobs.map((what) => ({ what })), ...unknown, ...ofStates];
    const isAhead = reasons.some(({ key }) => key === row.site);
    return { ...row, isAhead, total: differences.length, differences };
  });
  const open = await query(`select key from fleet.jobs j where ${IS_OPEN} order by id`);
  const seen = JSON.stringify([reasons, open, sites.map(({ differences }) => differences)]);
  return {
    cause: reasons[0]?.value.cause ?? "site",
    sinceMs,
    seen: hash("sha256", seen).slice(0, 16),
    sites: sites
      .filter(({ isAhead, isHeard, total }) => isAhead || !isHeard || total > 0)
      .map((one) => ({ ...one, differences: one.differences.slice(0, DIFFERENCES_MAX) })),
  };
}

/** A site that is not yet known to be ahead will need a choice of its own. Throws REQUEST_INVALID. */
export function choose(database: Connections, { keep, seen }: Static<typeof Choice>): Promise<void> {
  return database.transaction(async (query) => {
    await query(LOCK_HOLD);
    const reasons = await query<Reason>(BEHIND);
    if (reasons.length === 0)
      throw requestError("The server is not behind its sites, so there is nothing to choose.");
    // Keeping what the sites have is safe whatever has changed since.
    if (keep === "sites") await query(`update fleet.jobs j set is_stopped = true where ${IS_OPEN}`);
    else if (seen !== (await showBehind(query))?.seen)
      throw requestError("The difference has changed since you read it. Read it again, and then choose.");
    for (const { key, value } of reasons)
      if (value.generation) await addGeneration(query, key, value.generation);
    await query("delete from fleet.records where kind = 'behind' and key = any($1)", [
      reasons.map(({ key }) => key),
    ]);
  });
}
