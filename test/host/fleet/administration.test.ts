// @module-tag hunt
// @needs postgresql
/** Seeds of an administrator's actions. */
import { afterAll, expect, test } from "vitest";
import { scratchFolder } from "../../support/command-line.ts";
import { ACTIONS, administer } from "../../support/fleet/administration/actions.ts";
import { IdentityActions } from "../../support/fleet/administration/identity-actions.ts";
import { Office } from "../../support/fleet/administration/office.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";
import { seedsByTier } from "../../support/tier.ts";

const folder = scratchFolder();
const postgres = await startPostgres(["fsync=off", "jit=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

const SEEDS = seedsByTier({ short: 1, hunt: 4 });

test.for(SEEDS)(
  "no site takes an older decision, no leaver returns, and each reading is stored once: seed %i",
  { timeout: 600_000 },
  async (seed) => {
    const shops = [{}, {}, { nodes: seed % 2 === 0 ? 3 : 1 }];
    await using office = await Office.open(
      await postgres.create(),
      shops.map((one) => ({ ...one, isWet: true })),
      seed,
    );
    const ledger = await administer(
      office,
      [...ACTIONS, ...new IdentityActions(office, folder).actions],
      seed === 1 ? 1 : 2,
    );
    expect(ledger.taken).toBeGreaterThan(2 * shops.length);
  },
);
