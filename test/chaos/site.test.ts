// @module-tag long
// @needs namespaces
/** A site of real processes loses and duplicates nothing, whatever befalls its nodes. See README.md. */
import { test } from "vitest";
import { byTier, drawVariants, seedOr } from "../support/tier.ts";
import { expectCleanRun } from "./expect-clean-run.ts";
import type { ScenarioName } from "./scenarios.ts";

const VARIANTS: readonly ScenarioName[] = [
  "partition",
  "one-way-partition",
  "one-way-partition-outgoing",
  "starvation",
  "no-memory",
  "removal",
  "full-disk",
  "restore",
  "random-short",
  "random-long",
];

test.each(byTier<readonly ScenarioName[]>({ short: ["random-short"], hunt: drawVariants(VARIANTS) }))(
  `through the scenario %s, seed ${seedOr(1)}`,
  { timeout: 900_000 },
  (scenario) => expectCleanRun(scenario, "--seed", String(seedOr(1))),
);
