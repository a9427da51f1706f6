// @module-tag long
// @module-tag release
/** The same as first-apps.test.ts, with the machine code and the flash of an emulated Pico. `--all` runs the cheaper app. */
import { test } from "vitest";
import { FIRST_APPS, judgeOfDayOffline } from "../../support/boards/day-offline.ts";
import { IS_HUNT } from "../../support/tier.ts";

test.each(FIRST_APPS.filter(({ name }) => IS_HUNT || name === "tardi init"))(
  "the app of $name loses nothing in an outage of a day on an emulated Pico",
  { timeout: 1_200_000 },
  judgeOfDayOffline("pico"),
);
