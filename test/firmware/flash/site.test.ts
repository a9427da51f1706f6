// @module-tag slow
/** Simulated sites under all faults, whose boards keep a backlog in flash. */
import { expect, test } from "vitest";
import { runSiteWorld } from "../../../host/simulation/workloads/delivery/site-world.ts";
import { SITE_FAULTS } from "../../../host/simulation/workloads/delivery/types.ts";
import { buildSiteFirmware } from "../../../host/simulation/workloads/seeds/site-firmware.ts";
import { byTier, seedsByTier } from "../../support/tier.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 10 });
const firmware = await buildSiteFirmware("test/fixtures/apps/logger/app.ts", 0);

const SITES = [
  { name: "a single gateway", gateways: 1, serial: 1 },
  { name: "three nodes at one broker", gateways: 3, serial: 1, copies: true },
  { name: "three nodes with linked brokers", gateways: 3, copies: true, ownBrokers: true },
];

test.each(byTier({ short: SITES.slice(0, 1), hunt: SITES }))(
  "$name",
  { timeout: 900_000 },
  async ({ name: _, ...site }) => {
    for (const seed of SEEDS) {
      const report = await runSiteWorld({
        ...site,
        ...firmware,
        seed,
        boards: 3,
        forMs: 60_000,
        faults: SITE_FAULTS,
      });
      expect.soft(report.violation, `seed ${seed}`).toBeUndefined();
    }
  },
);
