/** What people who come from cockatiel, opossum and p-retry are used to, where they ask for it. */
import { expect, test } from "vitest";
import { createCircuitBreaker } from "../../../../host/core/policy/circuit-breaker.ts";
import { createFallback } from "../../../../host/core/policy/fallback.ts";
import { createRetry } from "../../../../host/core/policy/retry.ts";
import { boom, codeOf, codeOfRejection, fail, policyRig } from "../../../support/core/policy-rig.ts";
import { settle } from "../../../support/manual-clock.ts";

test("no wait between attempts: they all happen while the clock stands", async () => {
  const { seams } = policyRig();
  const again = createRetry(seams, { attempts: 4, backoff: "none" });
  expect(await again.execute(({ attempt }) => (attempt < 4 ? fail() : attempt))).toBe(4);
  expect(again.nextDelay(1)).toBe(0);
});

test("the last error as it is", async () => {
  const { seams } = policyRig();
  await expect(createRetry(seams, { backoff: "none", rethrow: true }).execute(fail)).rejects.toBe(boom);
  const none = { attempts: 9, backoff: "none", budget: { share: 0, perSecond: 0 }, rethrow: true } as const;
  await expect(createRetry(seams, none).execute(fail)).rejects.toBe(boom);
  const own = new Error("the fallback's own");
  const broken = createFallback(seams, { call: () => Promise.reject(own), rethrow: true });
  await expect(broken.execute(fail)).rejects.toBe(own);
});

test("callers wait for the probe, and share its luck", async () => {
  const { clock, seams } = policyRig();
  const breaker = createCircuitBreaker(seams, { consecutiveFailures: 1, openMs: 100, waitForProbe: true });
  expect(codeOf(() => breaker.executeSync(fail))).toBe("Error: boom");
  expect(await codeOfRejection(breaker.execute(() => 1))).toBe("BREAKER_OPEN");
  for (const isWell of [false, true]) {
    await clock.advance(100);
    const probe = Promise.withResolvers<string>();
    const first = codeOfRejection(breaker.execute(() => probe.promise));
    const others = [1, 2].map((value) => breaker.execute(() => value).catch((error) => error.code));
    expect(codeOf(() => breaker.executeSync(() => 1))).toBe("BREAKER_OPEN");
    await settle();
    if (isWell) probe.resolve("well");
    else probe.reject(boom);
    expect(await first).toBe(isWell ? undefined : "Error: boom");
    expect(await Promise.all(others)).toEqual(isWell ? [1, 2] : ["BREAKER_OPEN", "BREAKER_OPEN"]);
  }
});

test("who waits for a probe may give up, and does not wait for one that never ends", async () => {
  const { clock, seams } = policyRig();
  const options = { consecutiveFailures: 1, openMs: 100, halfOpenMs: 1000, waitForProbe: true };
  const breaker = createCircuitBreaker(seams, options);
  codeOf(() => breaker.executeSync(fail));
  await clock.advance(100);
  void breaker.execute(() => new Promise(() => undefined));
  const caller = new AbortController();
  const impatient = codeOfRejection(breaker.execute(() => 1, caller));
  const patient = codeOfRejection(breaker.execute(() => 1));
  caller.abort(boom);
  expect(await impatient).toBe("Error: boom");
  await clock.advance(1002);
  expect(await patient).toBe("BREAKER_OPEN");
});
