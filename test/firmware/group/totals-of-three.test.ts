// @module-tag hunt
// @module-tag long
// @module-tag release
/** A release watches for a week. That takes so long that each size has a file, and with it a core, of its own. */
import { test } from "vitest";
import { expectSavedInTime } from "../../support/group/watch-totals.ts";
import { IS_RELEASE } from "../../support/tier.ts";
import { timeoutFor } from "../../support/timeout.ts";

/** The first hours use up what a board may write ahead of its share. */
const HOURS = IS_RELEASE ? 7 * 24 : 3;

test(
  "in a group of three, each total is saved in its stated time",
  { timeout: timeoutFor(HOURS, 90_000) },
  () => expectSavedInTime(3, 60 * HOURS),
);
