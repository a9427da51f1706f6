// @module-tag debian
/**
 * Simulated lives of an installation. A ledger checks each reading's value, name and time at every node, and
 * in the fleet server's PostgreSQL.
 */
import { afterAll, expect, test } from "vitest";
import { applyCorrections } from "../../host/fleet/clocks.ts";
import { openPostgres } from "../../host/fleet/database.ts";
import { sortMessages } from "../../host/fleet/messages.ts";
import { migrate } from "../../host/fleet/migrations.ts";
import { writeMessages } from "../../host/fleet/write-messages.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { live } from "../support/lives/events.ts";
import { Installation } from "../support/lives/installation.ts";
import type { StoredReading } from "../support/lives/ledger.ts";
import { byTier } from "../support/tier.ts";

/** In life 1730, the last hello of a replaced board has a later timestamp than the first of its successor. */
const SEEDS = byTier({
  short: [1, 2, 3, 4, 5, 6, 7, 8, 9, 1730],
  deep: Array.from({ length: 2000 }, (_, at) => at + 1),
});
const postgres = await startPostgres(["fsync=off"]);
const database = await openPostgres(await postgres.create());
await migrate(database);
afterAll(() => database.close().then(() => postgres[Symbol.asyncDispose]()));

async function storedAtFleet(site: string, messages: readonly unknown[]): Promise<StoredReading[]> {
  const sorted = sortMessages(site, messages);
  expect(sorted.rejected).toEqual([]);
  await database.transaction((query) => writeMessages(query, [sorted]));
  while (await applyCorrections(database));
  return database.query<StoredReading>(
    `select device, metric, r.value, (extract(epoch from r.time) * 1000)::float8 as "timeMs"
     from fleet.readings r join fleet.latest using (series) where site = $1`,
    [site],
  );
}

test.each(SEEDS)("life %i keeps every reading", async (seed) => {
  const site = await new Installation(seed, 1 + (seed % 3)).open();
  const story = (await live(site, 5)).join("; ");
  for (const node of site.nodes)
    expect(site.ledger.problemsOf(site.historyAt(node)).slice(0, 3), `${node.name}: ${story}`).toEqual([]);
  const stored = await storedAtFleet(`site-${seed}`, site.uplink.messages);
  expect(site.ledger.problemsOf(stored).slice(0, 3), `fleet: ${story}`).toEqual([]);
});
