/** The manual's first app with a load is safe as it is written. shown-apps.test.ts has the others. */
import { test } from "vitest";
import { judgeOfPins, shownApps } from "../../support/boards/shown-apps.ts";

const judge = judgeOfPins();

test.each(shownApps().slice(0, 1))(
  "$name is safe through a dead sensor, an outage and a crash",
  { timeout: 120_000 },
  judge,
);
