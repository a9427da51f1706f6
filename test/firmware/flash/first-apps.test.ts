// @module-tag release
/** The apps of the README and of `tardi init` keep their readings without asking for that. */
import { test } from "vitest";
import { FIRST_APPS, judgeOfDayOffline } from "../../support/boards/day-offline.ts";
import { IS_HUNT } from "../../support/tier.ts";

for (const app of FIRST_APPS) {
  // The README's app is four times as dear. Its outbox is full after minutes, so hours need the backlog too.
  const hours = IS_HUNT || app.name === "tardi init" ? 24 : 2;
  const judge = judgeOfDayOffline("virtual", hours * 3_600_000);
  test(
    `the app of ${app.name} loses nothing in an outage of ${hours} h on a virtual board`,
    { timeout: 120_000 },
    () => judge(app),
  );
}
