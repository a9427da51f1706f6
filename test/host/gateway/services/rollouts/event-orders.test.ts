// @module-tag release
/** Three events in any order leave each board as its rollout reports, with the value that was set last. */
import { test } from "vitest";
import { IS_HUNT, seedOr } from "../../../../support/tier.ts";
import { EVENTS, RolloutStory } from "../../../../support/updates/rollout-story.ts";

const ORDERS = EVENTS.flatMap((first) =>
  EVENTS.flatMap((second) => EVENTS.map((third) => [first, second, third])),
).filter((order) => new Set(order).size === 3);
/** All 120 orders take half a minute. These six have each event in each place. */
const SAMPLE = EVENTS.map((_, at) => [0, 1, 3].map((step) => EVENTS[(at + step) % EVENTS.length]).join());
const STORIES = ORDERS.flatMap((events, at) =>
  IS_HUNT || SAMPLE.includes(events.join()) ? { title: events.join(", "), events, seed: seedOr(1) + at } : [],
);

test.each(STORIES)("$title, with the seed $seed", { timeout: 60_000 }, ({ events, seed }) =>
  RolloutStory.play(events, seed),
);
