// @module-tag long
/** The same as first-apps.test.ts, with the machine code and the flash of an emulated Pico. */
import { test } from "vitest";
import { FIRST_APPS, judgeOfDayOffline } from "../../support/boards/day-offline.ts";

test.each(FIRST_APPS)(
  "the app of $name loses nothing in an outage of a day on an emulated Pico",
  { timeout: 1_200_000 },
  judgeOfDayOffline("pico"),
);
