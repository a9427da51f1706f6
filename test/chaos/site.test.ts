// @module-tag long
// @needs namespaces
/** A site of real processes loses and duplicates nothing, whatever befalls its nodes. See run.ts. */
import { randomInt } from "node:crypto";
import { test } from "vitest";
import { IS_HUNT } from "../support/tier.ts";
import { expectCleanRun } from "./expect-clean-run.ts";
import type { ScenarioName } from "./scenarios.ts";

const OPTIONS = { timeout: 900_000 };

test("through a short random schedule of faults", OPTIONS, () => expectCleanRun("random-short"));

if (IS_HUNT) {
  test.each<ScenarioName>([
    "partition",
    "one-way-partition",
    "one-way-partition-outgoing",
    "starvation",
    "no-memory",
    "removal",
    "full-disk",
    "restore",
  ])("through the scenario %s", OPTIONS, (scenario) => expectCleanRun(scenario));

  test("through a long random schedule of all faults", { timeout: 3_600_000 }, () =>
    expectCleanRun("random-long", "--seed", String(randomInt(2 ** 31))),
  );
}
