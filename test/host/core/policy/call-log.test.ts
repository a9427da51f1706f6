import * as fc from "fast-check";
import { expect, test } from "vitest";
import { CallLog, GROUPS_MAX } from "../../../../host/core/policy/call-log.ts";
import { takeRegion } from "../../../../host/core/regions.ts";
import { core } from "../../../support/core/policy-rig.ts";

const { raw } = core;
const GROUPED_LOG = 5;
const PERIOD_MS = 1000;

test("the default limit holds in every period, refuses less than a group early, and decides as the core does", async () => {
  const entries = takeRegion(core, GROUPS_MAX * 8).at;
  const limits = fc.oneof(fc.integer({ min: 1, max: 200 }), fc.integer({ min: 1, max: 0xffff_ffff }));
  const step = fc.record({
    share: fc.constantFrom(0, 0, 0.01, 0.03, 0.1, 0.3, 1),
    deltaMs: fc.constantFrom(0, 0, 0.125, 10, 50, 250, 999, PERIOD_MS),
  });
  await fc.assert(
    fc.property(limits, fc.array(step, { maxLength: 120, size: "max" }), (limit, steps) => {
      let nowMs = 5;
      const periodUs = 1000 * PERIOD_MS;
      const handle = raw.limiterCreate(GROUPED_LOG, limit, periodUs, limit, entries, nowMs);
      const log = new CallLog(
        { monotonicMs: () => nowMs, alarm: () => () => undefined },
        { limit, periodUs },
      );
      let granted: { readonly atMs: number; readonly tokens: number }[] = [];
      for (const { share, deltaMs } of steps) {
        nowMs += deltaMs;
        const tokens = Math.max(1, Math.floor(share * limit));
        granted = granted.filter(({ atMs }) => atMs + PERIOD_MS > nowMs);
        const wanted = granted.reduce((sum, grant) => sum + grant.tokens, tokens);
        const status = log.take(tokens);
        if (status === 0) granted.push({ atMs: nowMs, tokens });
        expect(status === 0 ? wanted <= limit : wanted > limit + 1 - Math.ceil(limit / GROUPS_MAX)).toBe(
          true,
        );
        expect([status, log.remaining(nowMs), log.waitMs(tokens, nowMs), log.resetMs(nowMs)]).toEqual([
          raw.limiterTake(handle, tokens, nowMs),
          raw.limiterRemaining(handle, nowMs) >>> 0,
          raw.limiterWaitMs(handle, tokens, nowMs),
          raw.limiterResetMs(handle, nowMs),
        ]);
      }
      raw.limiterFree(handle);
    }),
    { numRuns: 300 },
  );
});
