// @module-tag hunt
// @module-tag release
/**
 * The same as first-apps.test.ts, with the machine code and the flash of an emulated Pico. The short form runs the
 * cheaper app for an hour.
 */
import { test } from "vitest";
import { FIRST_APPS, judgeOfDayOffline } from "../../support/boards/day-offline.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";

const HOURS = byTier({ short: 1, hunt: 24 });

test.each(FIRST_APPS.filter(({ name }) => IS_HUNT || name === "tardi init"))(
  `the app of $name loses nothing in an outage of ${HOURS} h on an emulated Pico`,
  { timeout: 1_200_000 },
  judgeOfDayOffline("pico", HOURS * 3_600_000),
);
