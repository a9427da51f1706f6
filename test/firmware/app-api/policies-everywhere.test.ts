// @module-tag hunt
// @module-tag release
/** One source file with all policies decides the same in Node.js, on a virtual board and on an emulated Pico. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runInThisContext } from "node:vm";
import { transformSync } from "esbuild";
import { expect, test } from "vitest";
import * as policy from "../../../host/exports/policy.ts";
import { buildFirmware } from "../../../host/exports/testing.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const APP = join(import.meta.dirname, "../../fixtures/policies/app.ts");
const SECONDS_MAX = 60;

/** The program gets the package's own entry point, and a simulated clock for its policies and its timers. */
async function linesInNode(): Promise<readonly string[]> {
  const clock = new SimulatedClock();
  const seams = { clock, random: seededRandom(1) };
  const { bulkhead, circuitBreaker, fallback, rateLimit, retry, retryBudget, timeout } = policy;
  const factories = Object.entries({
    bulkhead,
    circuitBreaker,
    fallback,
    rateLimit,
    retry,
    retryBudget,
    timeout,
  }).map(([name, create]) => [
    name,
    (given: object) => (create as (options: object) => unknown)({ ...given, ...seams }),
  ]);
  const lines: string[] = [];
  const module = { exports: {} as { setup(): Promise<void> } };
  const globals = {
    module,
    require: () => ({ ...policy, ...Object.fromEntries(factories) }),
    console: { log: (line: string) => lines.push(line) },
    setTimeout: (call: () => void, ms: number) => clock.alarm(ms, call),
    performance: { now: () => clock.monotonicMs() },
  };
  const { code } = transformSync(readFileSync(APP, "utf8"), { loader: "ts", format: "cjs" });
  runInThisContext(`({ ${Object.keys(globals)} }) => {${code}}`)(globals);
  await Promise.all([module.exports.setup(), clock.advance(SECONDS_MAX * 1000)]);
  return lines;
}

const inNode = await linesInNode();

test("Node.js decides as its own tests expect", () => {
  expect(inNode).toMatchInlineSnapshot(`
    [
      "backoff: 10 20 40 70 #5 10 10 10 10 #5 10 20 30 40 #5 10 10 20 30 #5 0 0 0 0 #5",
      "jitter: true/true/false false/true/false false/false/true",
      "giving up: after 2 RETRIES_EXHAUSTED(down) down down RETRIES_EXHAUSTED(ANSWER_FAILED(10)) down",
      "budget: RETRY_BUDGET(down) 2 RETRY_BUDGET(down) 2 1 0 100 3",
      "breaker: down >open down BREAKER_OPEN 200 >half-open BREAKER_OPEN 30 >closed 1 >forced-open Infinity >disabled >open >closed",
      "rates: ccccc ccccc ccocc ococc ooocc",
      "probes: 40 20 down BREAKER_OPEN true",
      "timeout: abort TIMED_OUT TIMED_OUT 100 abort TIMED_OUT TIMED_OUT 200 50 down down 1 abort TIMED_OUT TIMED_OUT 0 300",
      "limits: ++-+-+- 12h/24h ++-+-+- 12h/24h ++--++- 24h/24h ++----+ 36h/48h ++---++ 24h/24h",
      "the default limit: 10 60 9 60",
      "waiting for a limit: 0 RATE_LIMITED 200 400 700",
      "bulkhead: 3:BULKHEAD_FULL 2:LOAD_SHED 1+2 0:200 1:TIMED_OUT 4:200 ARGUMENT BULKHEAD_FULL 20 40",
      "adaptive bulkhead: 10>9 9",
      "fallback: 7 lastGood 7 call value undefined by down NO_FALLBACK(down) down down 1",
      "all together: TIMED_OUT TIMED_OUT BREAKER_OPEN 10 down down BREAKER_OPEN none fallback > retry > rate-limit > circuit-breaker > bulkhead > timeout",
      "an outer timeout: TIMED_OUT 0 once TIMED_OUT TIMED_OUT",
      "wrong options: 20 of 20",
      "end",
    ]
  `);
});

/** Both boards get the same optimized code, so it is compiled once. The hunt also moves all objects at each allocation. */
const BUILDS = {
  "a virtual board": () => buildFirmware(APP, { board: "virtual", isOptimized: true }),
  "an emulated Pico": () => buildFirmware(APP, { board: "pico" }),
  ...(IS_HUNT && { "a draft that always collects": () => collectingDraft(APP) }),
};

test.each(Object.entries(BUILDS))("%s decides as Node.js does", async (_, build) => {
  const { clock, gateway } = await (await build()).start();
  for (let count = 0; count < SECONDS_MAX && !gateway.logs().includes("end"); count += 1)
    await clock.advance("1s");
  expect(gateway.logs()).toEqual(inNode);
  expect(gateway.errors()).toEqual([]);
});
