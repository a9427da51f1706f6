// @module-tag hunt
/** Simulated sites must find each bug that is planted in them. A piece of the hunt plants one. */
import { expect, test } from "vitest";
import { drawVariants } from "../../../support/tier.ts";
import { timeoutFor } from "../../../support/timeout.ts";
import { huntInSites, PLANTED_SITE } from "../../../support/worlds/planted-site.ts";

const SEEDS_MAX = 100;

test.each(drawVariants(PLANTED_SITE))(
  "the simulation finds it when $name",
  { timeout: timeoutFor(SEEDS_MAX, 10_000) },
  async (bug) => {
    expect(await huntInSites(bug, SEEDS_MAX)).toBeDefined();
  },
);
