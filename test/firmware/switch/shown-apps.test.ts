// @module-tag long
/** Every app with a load that the manual's first path and the examples show is safe as it is written. */
import { test } from "vitest";
import { judgeOfPins, shownApps } from "../../support/boards/shown-apps.ts";

const judge = judgeOfPins();

// first-app.test.ts has the first.
test.each(shownApps().slice(1))(
  "$name is safe through a dead sensor, an outage and a crash",
  { timeout: 240_000 },
  judge,
);
