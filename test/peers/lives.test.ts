// @needs postgresql
/**
 * Simulated lives of an installation. A ledger checks each reading's value, name and time at every node, and
 * in the fleet server's PostgreSQL.
 */
import { afterAll, expect, test } from "vitest";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { migrate } from "../../host/fleet/storage/migrations.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { live } from "../support/lives/disasters.ts";
import { Installation } from "../support/lives/installation.ts";
import { seedsByTier } from "../support/tier.ts";

/** Seed 2 has three nodes, and seed 3 has one. */
const SEEDS = seedsByTier({ short: [3], hunt: 36 });
const postgres = await startPostgres(["fsync=off"]);
const database = await openPostgres(await postgres.create());
await migrate(database);
afterAll(() => database.close().then(() => postgres[Symbol.asyncDispose]()));

test.each(SEEDS)("life %i keeps every reading", async (seed) => {
  if (seed % 20 === 0) await database.query("vacuum");
  const site = await new Installation(seed, 1 + (seed % 3)).openWith(database);
  const story: string[] = [];
  const failure = await live(site, 5, story).catch((error: unknown) => error);
  expect(failure, story.join("; ")).toBeUndefined();
  const copies = [...site.nodes.map((node) => site.historyAt(node)), await site.fleet.readings()];
  const problems = copies.flatMap((stored, at) =>
    site.ledger
      .problemsOf(stored)
      .slice(0, 3)
      .map((problem) => `${site.nodes[at]?.name ?? "fleet"}: ${problem}`),
  );
  expect(problems, story.join("; ")).toEqual([]);
  for (const node of site.nodes)
    expect(site.rolledUpAt(node), `${node.name}: ${story.join("; ")}`).toBe(site.ledger.entries.length);
  const counts = await site.fleet.query(`select (select sum(count) from fleet.hourly)::int as "rolledUp",
    (select count(*) from fleet.rejected)::int as rejected, (select count(*) from fleet.gaps)::int as gaps`);
  expect(counts, story.join("; ")).toEqual([{ rolledUp: site.ledger.entries.length, rejected: 0, gaps: 0 }]);
});
