/** The apps of the README and of `tardi init` keep their readings without asking for that. */
import { test } from "vitest";
import { FIRST_APPS, judgeOfDayOffline } from "../../support/boards/day-offline.ts";

test.each(FIRST_APPS)(
  "the app of $name loses nothing in an outage of a day on a virtual board",
  { timeout: 120_000 },
  judgeOfDayOffline("virtual"),
);
