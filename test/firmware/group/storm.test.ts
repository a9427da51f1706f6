// @module-tag hunt
// @module-tag release
/** Groups of virtual boards under seeded faults. The hunt draws about 400 of them. */
import { expect, test } from "vitest";
import { checkLinearizability } from "../../../host/simulation/workloads/linearizability/checker.ts";
import { clients, SHARED_VALUES } from "../../support/group/clients.ts";
import { buildGroup, buildUpdatableGroup, type Strap } from "../../support/group/rig.ts";
import { runStorm, verdictOf } from "../../support/group/storm.ts";
import { byTier, IS_HUNT, IS_RELEASE, seedsByTier } from "../../support/tier.ts";

const start = await buildGroup();
const faults = byTier({ short: 12, hunt: 40 });

test.each(seedsByTier({ short: [1, 4, 21], hunt: IS_RELEASE ? 50 : 10 }))(
  "seed %i: two pumps never run together, one runs again in time, and shared values are linearizable",
  async (seed) => {
    const hasClients = seed % 2 === 1;
    const straps: Strap[] = [];
    if (hasClients) straps.push("client");
    if (seed % 3 === 0) straps.push("enablePin");
    if (seed % 4 === 0 || seed % 5 === 0) straps.push("five");
    const { hostFunctions, history } = clients();
    const group = await start(straps, { seed, hostFunctions });
    expect(verdictOf(await runStorm(group, { seed, faults }))).toBe("");
    if (!hasClients) return;
    expect(history().filter(({ output }) => output !== undefined).length).toBeGreaterThan(40);
    expect(checkLinearizability(history(), SHARED_VALUES)).toMatchObject({ verdict: "linearizable" });
  },
);

test.runIf(IS_HUNT).each(seedsByTier({ short: 1, hunt: IS_RELEASE ? 12 : 3 }))(
  "seed %i: the same holds while updates restart the boards",
  async (seed) => {
    const { start, update } = await buildUpdatableGroup();
    const report = await runStorm(await start(seed % 3 === 0 ? ["five"] : [], { seed }), {
      seed,
      faults: 60,
      update,
    });
    expect([verdictOf(report), report.updates > 0]).toEqual(["", true]);
  },
);

test("the judge catches boards that outwait the lease, but not the watchdog", async () => {
  // These are `i32.const 8000` and `i32.const 4000`, for QUIET_MS.
  const [right, planted] = ["\x41\xc0\x3e", "\x41\xa0\x1f"];
  const startPlanted = await buildGroup((wasm) =>
    Uint8Array.from(Buffer.from(Buffer.from(wasm).toString("latin1").replaceAll(right, planted), "latin1")),
  );
  const report = await runStorm(await startPlanted(), { seed: 2, faults: 100 });
  expect(report.violations[0]).toMatch(/run together/);
});
