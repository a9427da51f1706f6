// @module-tag hunt
// @module-tag long
// @module-tag release
/** A release plays every order of up to three events. The hunt plays a part of them, and draws longer ones. */
import { test } from "vitest";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { enumerateDistinct } from "../../../../support/orders/equivalents.ts";
import { expectOrdersToPass } from "../../../../support/orders/expect-orders.ts";
import { drawStory, SETTINGS } from "../../../../support/orders/orders.ts";
import { drawVariants, IS_RELEASE, seedOr } from "../../../../support/tier.ts";

const PARTS = 59;
const LIMIT = { timeout: 900_000 };
const ORDERS = SETTINGS.flatMap((setting) => enumerateDistinct(setting, 3));

test.each(drawVariants(Array.from({ length: PARTS }, (_, part) => part)))(
  `part %i of ${PARTS} of all orders passes`,
  LIMIT,
  (part) => expectOrdersToPass(ORDERS.filter((_, at) => at % PARTS === part)),
);

if (!IS_RELEASE)
  test.each([
    [100, 1],
    [8, 3],
  ] as const)("%i longer orders pass on %i nodes", LIMIT, (count, nodes) => {
    const random = seededRandom(seedOr(1));
    return expectOrdersToPass(Array.from({ length: count }, () => drawStory(random, nodes)));
  });
