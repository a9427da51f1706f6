// @module-tag release
/** Three events in any order leave each board as its rollout reports, with the value that was set last. */
import { test } from "vitest";
import { byTier, seedOr } from "../../../../support/tier.ts";
import { EVENTS, RolloutStory } from "../../../../support/updates/rollout-story.ts";

const ORDERS = EVENTS.flatMap((first) =>
  EVENTS.flatMap((second) => EVENTS.map((third) => [first, second, third])),
).filter((order) => new Set(order).size === 3);
/** All 120 orders take half a minute. This sample has each event in each place. */
const STRIDE = byTier({ short: 7, hunt: 1 });
const STORIES = ORDERS.flatMap((events, at) =>
  at % STRIDE === 0 ? { title: events.join(", "), events, seed: seedOr(1) + at } : [],
);

test.each(STORIES)("$title, with the seed $seed", { timeout: 60_000 }, ({ events, seed }) =>
  RolloutStory.play(events, seed),
);
