/**
 * Judges by what the freezers are told and what they have sent. Each decision has the next number as its
 * value, so an older decision is a smaller value.
 */

import assert from "node:assert/strict";
import { findSites } from "../../../../host/fleet/identity/names.ts";
import type { Office } from "./office.ts";

/** A rule's limit is this much above its decision's number, so that it never fires. */
export const LIMIT_BASE = 1e6;

export class Ledger {
  decisions = 0;
  /** How often a site has taken a new decision. */
  taken = 0;
  readonly #office: Office;
  /** The newest decision by site and subject. */
  readonly #newest = new Map<string, number>();

  constructor(office: Office) {
    this.#office = office;
    for (const shop of office.shops) {
      const { name, nodes } = shop.site;
      shop.onOrder = (state, value) => this.#take(name, state, value);
      // The nodes of a site read new rules at different times.
      for (const node of nodes)
        office.world.every("1s", () => {
          if (!node.isRunning) return;
          const rule = node.gateway.rules().rules.find(({ tag }) => tag === "cold");
          this.#take(name, `rule at ${node.name}`, (rule?.above ?? LIMIT_BASE) - LIMIT_BASE);
        });
    }
  }

  /** Checks that each acknowledged reading is stored once, and is in the hours' sums once. */
  async checkReadings(): Promise<void> {
    const { shops, world, database } = this.#office;
    const owed = shops.map(({ acknowledged }) => [...acknowledged]);
    await world.pass("30s");
    for (const [at, { site, name }] of shops.entries()) {
      const [row] = await database.query<{ stored: number[]; summed: number }>(
        `select array(select value from fleet.readings where series = l.series) as stored,
           (select sum(count)::int from fleet.hourly where series = l.series) as summed from fleet.latest l where site = $1 and metric = 'n'`,
        await findSites(database.query, [name]),
      );
      const { stored = [], summed } = row ?? {};
      assert.deepEqual(
        {
          site: site.name,
          lost: owed[at]?.filter((n) => !stored.includes(n)),
          doubled: stored.filter((n, i) => stored.indexOf(n) < i),
          summed,
        },
        { site: site.name, lost: [], doubled: [], summed: stored.length },
      );
    }
  }

  #take(site: string, subject: string, decision: number): void {
    const { world } = this.#office;
    const before = this.#newest.get(`${site} ${subject}`) ?? 0;
    if (decision < before)
      world.clock.fail(`${site} went back from decision ${before} to ${decision} for its ${subject}.`);
    if (decision > before) this.taken += 1;
    this.#newest.set(`${site} ${subject}`, decision);
  }
}
