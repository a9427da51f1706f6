// @module-tag slow
/** `tardi test --soak` finds leaks and overload, and passes apps that have neither. */
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test, vi } from "vitest";
import { buildApp } from "../../../../boards/toolchain/build.ts";
import { testCommand } from "../../../../host/cli/simulate/test-command.ts";
import type { TestOptions } from "../../../../host/cli/simulate/test-results.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { leaksIn } from "../../../../host/simulation/tools/firmware/heap-trend.ts";
import { soak } from "../../../../host/simulation/tools/firmware/soak.ts";
import { soakFile } from "../../../../host/simulation/tools/scenarios/soak-result.ts";
import { appWriter } from "../../../support/boards/written-app.ts";
import { ROOT } from "../../../support/processes.ts";
import { byTier, drawVariants } from "../../../support/tier.ts";

const writeApp = appWriter();
const write = (lines: readonly string[]) => writeApp(lines, { language: "typescript", heapBytes: 8000 });
const SLOW = { timeout: 120_000 };
const HOUR_MS = 3_600_000;

const LEAKY = write([
  'import { every, now } from "tardigrade/firmware";',
  "const recent: { at: number }[] = [], all: number[] = [];",
  "export function setup() {",
  "  every(600_000, () => { if (recent.push({ at: now() }) > 50) recent.shift(); });",
  "  every(3_600_000, () => all.push(now()));",
  "}",
]);

async function tardiTest(paths: readonly string[], options: Partial<TestOptions>) {
  const out = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  try {
    const code = await testCommand(paths, { timeout: 30, ...options });
    return { code, text: out.mock.calls.map(([text]) => text).join("") };
  } finally {
    out.mockRestore();
  }
}

test(
  "a leak of 8 bytes an hour fails with its line, and a buffer with a limit is not blamed",
  SLOW,
  async () => {
    const { code, text } = await tardiTest([dirname(LEAKY)], { soak: "4d" });
    expect(code).toBe(1);
    expect(text).toMatch(/leaks memory\. What it allocates at \S*app\.ts:5 \(3\d\d bytes\) kept growing/);
    expect(text).toMatch(/live data in each quarter.*longest callback.*missed timer calls: 0/s);
  },
);

test("a leak that fills the heap ends the run, and names the line that holds the most", SLOW, async () => {
  const { code, text } = await tardiTest([], { app: LEAKY, soak: "60d", json: true });
  const [{ failure, soak: report }] = JSON.parse(text);
  expect([code, report.leaks[0].line]).toEqual([1, expect.stringMatching(/app\.ts:5$/)]);
  expect(failure).toMatch(/stopped after 3\d(\.\d)? d: .*out of memory/);
});

test("computing takes a Pico's time, so a slow callback makes another timer miss calls", SLOW, async () => {
  const path = write([
    'import { every } from "tardigrade/firmware";',
    "let sum = 0.5;",
    "export function setup() {",
    "  every(100, () => {});",
    "  every(50_000, () => { for (let n = 0; n < 50_000; n++) sum = sum / 3 + 1; });",
    "}",
  ]);
  const report = await soak(await buildApp({ path, board: "virtual", isDraft: true }), [], HOUR_MS / 6);
  expect(report.longestCallback.ms).toBeGreaterThan(1000);
  expect(report.load).toBeCloseTo(report.longestCallback.ms / 50_000, 2);
  expect(report.missedTimerCalls).toBeGreaterThan(50);
  expect([report.heap, report.leaks, report.trap]).toEqual([undefined, [], undefined]);
});

test("data that swings, fills up or appears once is no leak, and hides none", () => {
  const random = seededRandom(1);
  const samples = Array.from({ length: 400 }, (_, at) => ({
    liveBytes: 0,
    lines: {
      queue: 8 * (random.u32() % 1000),
      daily: 100 * (at % 13),
      ring: 50 * Math.min(at, 190),
      cache: at > 250 ? 4000 : 0,
      leak: 8 * (at >> 4),
    },
  }));
  expect(leaksIn(samples)).toEqual([{ line: "leak", bytes: 96 }]);
});

test.each([
  [[], { soak: "30" }, "a time from 10m to 365d"],
  [[], { soak: "400d" }, "a time from 10m to 365d"],
  [[], { soak: "1d", board: "pico" }, "Leave out --board"],
  [["a.test.yaml"], { soak: "1d" }, "Name an app.ts"],
] as const)("%j with %j is refused", (paths, options, advice) =>
  expect(tardiTest(paths, options)).rejects.toThrow(advice),
);

/** The short form takes an example that has a heap. */
const EXAMPLES = byTier({
  short: ["firmware/apps/weather-station/app.ts"],
  hunt: drawVariants(globSync("firmware/apps/*/app.ts", { cwd: ROOT }).sort(), 2),
});

test.each(EXAMPLES)(
  "%s runs with a flat heap, and misses no timer call",
  { timeout: HOUR_MS / 4 },
  async (path) => {
    const durationMs = byTier({ short: HOUR_MS / 3, hunt: 24 * HOUR_MS });
    const { failure, error, soak: report } = await soakFile(join(ROOT, path), durationMs);
    expect([failure, error, report?.missedTimerCalls]).toEqual([undefined, undefined, 0]);
    expect(report?.ranMs).toBeCloseTo(durationMs);
    expect(report?.heap?.quarters[3]?.low).toBe(report?.heap?.quarters[1]?.low);
  },
);
