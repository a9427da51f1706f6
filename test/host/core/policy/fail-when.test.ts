import { expect, expectTypeOf, test } from "vitest";
import {
  circuitBreaker,
  type Fallback,
  fallback,
  hedge,
  type Policy,
  type RateLimitOptions,
  rateLimit,
  retry,
  type TimeoutOptions,
  timeout,
  wrap,
} from "../../../../host/exports/policy.ts";

const unavailable = async (): Promise<Response> =>
  new Response("busy", { status: 503, headers: { "retry-after": "0" } });
const failWhen = (response: Response): boolean => response.status >= 500;

test("an answer may be a failure, for the policy that says so and all around it", async () => {
  let asked = 0;
  const breaker = circuitBreaker({ consecutiveFailures: 3, failWhen });
  const call = wrap(retry({ attempts: 3, baseMs: 1 }), breaker, timeout({ ms: 1000 }));
  const ask = () =>
    call.execute(() => {
      asked += 1;
      return unavailable();
    });
  await expect(ask()).rejects.toMatchObject({
    code: "RETRIES_EXHAUSTED",
    cause: { code: "ANSWER_FAILED", context: { status: 503, retryAfterMs: 0 }, cause: { status: 503 } },
  });
  expect([asked, breaker.state]).toEqual([3, "open"]);
});

test("of fallback, hedge and retry too, plain or async", async () => {
  const isEmpty = (answer: string): boolean => answer === "";
  expect(fallback({ value: "none", failWhen: isEmpty }).executeSync(() => "")).toBe("none");
  const first = ({ attempt }: { attempt: number }) => (attempt === 1 ? "" : `answer ${attempt}`);
  expect(await retry({ baseMs: 1, failWhen: isEmpty }).execute(first)).toBe("answer 2");
  const late = hedge({ delayMs: 60_000, budget: false, failWhen: isEmpty });
  expect(await late.execute(async (call) => first(call))).toBe("answer 2");
});

test("what a fallback may answer is part of the type", () => {
  const state = async (): Promise<{ t: number }> => ({ t: 21 });
  const undefinedAtLast = fallback({ chain: [{ lastGoodMs: 60_000 }, { value: undefined }] });
  const call = wrap(undefinedAtLast, retry(), timeout({ ms: 2000 }));
  expectTypeOf(() => call.execute(state)).returns.resolves.toEqualTypeOf<{ t: number } | undefined>();
  const same = wrap(fallback({ lastGoodMs: 5 }), timeout({ ms: 2000 }));
  expectTypeOf(() => same.execute(state)).returns.resolves.toEqualTypeOf<{ t: number }>();
  const asked = fallback({ call: async () => "none" });
  expectTypeOf(() => wrap(asked).execute(state)).returns.resolves.toEqualTypeOf<{ t: number } | string>();
  expectTypeOf(() => wrap(retry(), circuitBreaker()).execute(state)).returns.resolves.toEqualTypeOf<{
    t: number;
  }>();
});

test("programs name the types as plain interfaces, and any policy as a Policy", async () => {
  interface Slow extends TimeoutOptions {
    readonly zone: string;
  }
  const slow: Slow = { ms: 50, zone: "north" };
  const policies: Policy[] = [fallback({ value: 1 }), retry(), timeout({ ms: slow.ms ?? 50 })];
  const plain: Fallback = fallback({ value: "none" });
  expect(await wrap(...policies).execute(() => 5)).toBe(5);
  expect(await plain.execute(() => Promise.reject(new Error("away")))).toBe("none");
});

test("options that contradict each other are refused", () => {
  // Types that leave it open, as options read from a file have; written out, the compiler refuses them.
  const times: TimeoutOptions[] = [{}, { ms: 5, adaptive: { maxMs: 9 } }];
  for (const options of times) expect(() => timeout(options)).toThrow(/exactly one of `ms` and `adaptive`/);
  const limit: RateLimitOptions = { limit: 5, maxWaitMs: 100 };
  expect(() => rateLimit(limit)).toThrow(/gcra/);
});
