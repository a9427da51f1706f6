// @module-tag slow
// @module-tag own-process
/** Objects over the core that are made in each request and never closed. */
import { setImmediate as turn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { createAnomalyDetector } from "../../../host/core/anomaly-detector.ts";
import { checkHandle } from "../../../host/core/core.ts";
import { heldFor } from "../../../host/core/forgotten.ts";
import { createHistogram } from "../../../host/core/histogram.ts";
import { createHybridClock } from "../../../host/core/hybrid-clock.ts";
import { createPlacement } from "../../../host/core/placement.ts";
import { createBulkhead } from "../../../host/core/policy/bulkhead.ts";
import { createCircuitBreaker } from "../../../host/core/policy/circuit-breaker.ts";
import { createFallback } from "../../../host/core/policy/fallback.ts";
import { createHedge } from "../../../host/core/policy/hedge.ts";
import { createRateLimit } from "../../../host/core/policy/rate-limit.ts";
import { createRetry } from "../../../host/core/policy/retry.ts";
import { createTimeout } from "../../../host/core/policy/timeout.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { openTestCore } from "../../support/core.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { byTier } from "../../support/tier.ts";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;
const core = openTestCore();
const clock = new ManualClock();
const seams = { core, clock, random: { u32: () => 0 } };

/** All of them at once, since to collect is what takes time here. */
function makeAll(): void {
  createCircuitBreaker(seams, { failureRate: 0.5, throttle: {} });
  createBulkhead(seams, { queue: 8, adaptive: {} });
  createRateLimit(seams, { limit: 8, algorithm: "sliding-log" });
  createFallback(seams, { lastGoodMs: 1000 });
  createTimeout(seams, { adaptive: { maxMs: 100 } });
  createHedge(seams, { adaptive: { maxMs: 100 } });
  createTimeout({ core, clock: new ManualClock() }, { ms: 5 });
  createHistogram(core, { bits: 1 });
  createHybridClock(core, { wallMs: () => 5 });
  createAnomalyDetector(core);
  createPlacement(core, { kind: "rendezvous", nodes: [{ id: "a" }] });
}

/** A function of its own: the frame that made the owner would keep it. */
function forgetOne(breakerFree: () => void): void {
  heldFor({}, { raw: { breakerFree } } as never, { handles: { breakerFree: 1 } });
}

/**
 * V8 serves one registry a turn, and files before this one may have left any number of them. Ours has had its
 * turn when an owner that was forgotten last is given back.
 */
async function collected(): Promise<void> {
  let isGiven = false;
  forgetOne(() => (isGiven = true));
  collect();
  while (!isGiven) await turn();
}

test("what is forgotten gives its place back", async () => {
  const memoryAfter = async (rounds: number): Promise<number> => {
    for (let round = 0; round < rounds; round += 1) {
      for (let index = 0; index < 1000; index += 1) makeAll();
      await collected();
    }
    return core.raw.memory.buffer.byteLength;
  };
  const settled = await memoryAfter(2);
  expect(await memoryAfter(byTier({ short: 2, hunt: 60 }))).toBe(settled);
});

test("a retry holds nothing in the core, even where the event loop never turns", async () => {
  const { memory } = core.raw;
  const before = memory.buffer.byteLength;
  for (let index = 0; index < byTier({ short: 5000, hunt: 1e6 }); index += 1)
    await createRetry(seams, { attempts: 3 }).execute(async () => index);
  expect(memory.buffer.byteLength).toBe(before);
});

test("a pool that is full says so", () => {
  const full = () => checkHandle(-ERRORS.POOL_FULL.number, "An option is out of range.");
  expect(full).toThrow(/^1,048,574 of these objects exist.*close\(\)/);
});
