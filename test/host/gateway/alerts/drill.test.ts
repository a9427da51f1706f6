// @module-tag slow
/** One fault of `tardi start --drill`. The hunt draws others, and ../../cli/drill.test.ts injects all. */
import { expect, test } from "vitest";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { Drill } from "../../../../host/simulation/workloads/drill/drill.ts";
import { FAULTS } from "../../../../host/simulation/workloads/drill/faults.ts";
import { byTier, drawVariants, seedOr } from "../../../support/tier.ts";

test(`each fault raises its one alert, and none comes without a fault, seed ${seedOr(1)}`, async () => {
  await using world = new World({ seed: seedOr(1), heartbeats: "sparse" });
  const drill = new Drill(world);
  await drill.site.open();
  expect(await drill.rest(byTier({ short: 3, hunt: 40 }) * 60_000)).toEqual([]);
  const explained = { cause: expect.any(String), advice: expect.any(String), sinceMs: expect.any(Number) };
  for (const fault of drawVariants(FAULTS, byTier({ short: 1, hunt: 3 })))
    expect(await drill.inject(fault), fault.name).toMatchObject({ problems: [], alert: explained });
});
