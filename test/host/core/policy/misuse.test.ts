/** Wrong use, as programs without types make it. */
import { describe, expect, test } from "vitest";
import { hybridClock } from "../../../../host/exports/clock.ts";
import { placement } from "../../../../host/exports/hash.ts";
import {
  bulkhead,
  circuitBreaker,
  fallback,
  hedge,
  rateLimit,
  retry,
  retryBudget,
  timeout,
} from "../../../../host/exports/policy.ts";
import { histogram } from "../../../../host/exports/stats.ts";
import { rateSampler } from "../../../../host/exports/trace.ts";

/** Untyped, as JavaScript calls them. */
type Loose = (options?: unknown) => unknown;
const loose = (make: unknown): Loose => make as Loose;

describe("says what is wrong with its options", () => {
  test.each<[Loose, unknown, string]>([
    [loose(retry), { attempt: 3 }, "There is no option attempt; did you mean attempts?"],
    [loose(retry), { maxAttempts: 3 }, "There is no option maxAttempts; did you mean attempts?"],
    [loose(retry), { attempts: "3" }, 'attempts must be a number, not the text "3".'],
    [
      loose(retry),
      { jitter: "half" },
      'jitter must be one of none, full, equal, decorrelated, not the text "half".',
    ],
    [loose(retry), 3, "The options must be an object such as { attempts: … }, not 3."],
    [
      loose(timeout),
      {},
      "A timeout needs exactly one of `ms` and `adaptive`, such as timeout({ ms: 2000 }).",
    ],
    [loose(timeout), { ms: "200" }, 'ms must be a number, not the text "200".'],
    [loose(timeout), { adaptive: { maxMS: 5 } }, "There is no option adaptive.maxMS; did you mean maxMs?"],
    [loose(timeout), undefined, "The options must be an object such as { ms: … }, not undefined."],
    [
      loose(hedge),
      {},
      "A hedge needs exactly one of `delayMs` and `adaptive`, such as hedge({ delayMs: 50 }).",
    ],
    [loose(circuitBreaker), { openMS: 5 }, "There is no option openMS; did you mean openMs?"],
    [loose(circuitBreaker), { throttle: { K: 5 } }, "There is no option throttle.K; did you mean k?"],
    [loose(circuitBreaker), { isFailure: true }, "isFailure must be a function, not true."],
    [loose(bulkhead), { limits: 5 }, "There is no option limits; did you mean limit?"],
    [loose(rateLimit), { limit: "5" }, 'limit must be a number, not the text "5".'],
    [loose(fallback), { valeu: 5 }, "There is no option valeu; did you mean value?"],
    [loose(retryBudget), { shares: 1 }, "There is no option shares; did you mean share?"],
  ])("%o %o", (make, options, message) => {
    expect(() => make(options)).toThrow(expect.objectContaining({ code: "ARGUMENT", message }));
  });
});

test("says what is wrong with a call", async () => {
  const { signal } = new AbortController();
  const again = retry() as unknown as { execute(work: unknown, options?: unknown): Promise<unknown> };
  await expect(again.execute("work")).rejects.toThrow("takes a function that makes the call");
  await expect(again.execute(() => 1, signal)).rejects.toThrow("execute(work, { signal })");
  await expect(again.execute(() => 1, { signal: 5 })).rejects.toThrow("execute(work, { signal })");
});

test("statistics, samplers, clocks and placements say so too", () => {
  const nodes = [{ id: "a" }];
  const cases: readonly (readonly [unknown, unknown, string])[] = [
    [histogram, { bit: 5 }, "There is no option bit; did you mean bits?"],
    [rateSampler, { limit: 5, period: 5 }, "There is no option period; did you mean periodMs?"],
    [hybridClock, { driftMs: 5 }, "There is no option driftMs; there are"],
    [placement, { kind: "rings", nodes }, "kind must be one of ring, maglev, rendezvous, jump"],
  ];
  for (const [make, options, message] of cases) expect(() => loose(make)(options)).toThrow(message);
});
