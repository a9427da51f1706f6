// @module-tag hunt
/** The hunt draws orders of four to eight events. */
import { test } from "vitest";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { expectOrdersToPass } from "../../../../support/orders/expect-orders.ts";
import { drawStory } from "../../../../support/orders/orders.ts";
import { seedOr } from "../../../../support/tier.ts";

test.each([
  [100, 1],
  [8, 3],
] as const)("%i longer orders pass on %i nodes", { timeout: 900_000 }, (count, nodes) => {
  const random = seededRandom(seedOr(1));
  return expectOrdersToPass(Array.from({ length: count }, () => drawStory(random, nodes)));
});
