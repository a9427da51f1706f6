// @module-tag hunt
// @module-tag release
/**
 * Every app with a load that the manual's first path and the examples show is safe as it is written. The short form
 * runs the apps of the pages, and the long one adds those that have a folder.
 */
import { test } from "vitest";
import { judgeOfPins, shownApps } from "../../support/boards/shown-apps.ts";
import { IS_HUNT } from "../../support/tier.ts";

const judge = judgeOfPins();

// first-app.test.ts has the first.
const APPS = shownApps()
  .slice(1)
  .filter(({ path }) => IS_HUNT || path === undefined);

test.each(APPS)("$name is safe through a dead sensor, an outage and a crash", { timeout: 240_000 }, judge);
