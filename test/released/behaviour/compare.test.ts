// @module-tag hunt
// @module-tag release
// @needs git
/** Today's code behaves like the last release, and the comparison finds the breaks that a release once had. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { expectNoFindings } from "../../support/findings.ts";
import { type Ran, run } from "../../support/processes.ts";
import { seedOr } from "../../support/tier.ts";
import { hasRelease } from "../built-release.ts";

const OPTIONS = { timeout: 600_000 };
const LACKS = "This clone lacks the releases. Run: git fetch --unshallow";

function compare(args: string): Promise<Ran> {
  return run(process.execPath, [join(import.meta.dirname, "compare.ts"), ...args.split(" ")]);
}

test("today's code acts, alerts and answers like the last release", OPTIONS, async ({ skip }) => {
  skip(!hasRelease("0.4.0"), LACKS);
  const { code, stdout, stderr } = await compare(`--stories 8 --seed ${seedOr(1)}`);
  if (code !== 0) console.info(stdout + stderr);
  expect(stdout, stderr).toMatch(/^\d+ passed, /m);
  expectNoFindings(stdout.match(/^Seed \d+ (differs|failed): .*/gm) ?? []);
  expect(code, stderr).toBe(0);
});

test.for([
  {
    what: "left a plug off after a power cut",
    seed: 15,
    line: "At 1:10:08, only the older version has this action: zigbee2mqtt-freezer command: ON",
  },
  {
    what: "raised no alert for a moving window over a device that sleeps",
    seed: 204,
    line: "At 0:01:30, only the older version has this alert: tasmota-inverter CONDITION rule-1: opens",
  },
])("the comparison finds that 0.5.0 $what", OPTIONS, async ({ seed, line }, { skip }) => {
  skip(!hasRelease("0.4.0"), LACKS);
  const { code, stdout, stderr } = await compare(`--older 0.4.0 --newer 0.5.0 --seed ${seed}`);
  expect(stdout, stderr).toContain(line);
  expect(code).toBe(1);
});

// Each break is a test of its own, so that one failure does not hide the others.
test.for([
  ["late", /only the newer version has this action: zigbee2mqtt-freezer command: ON/],
  ["gap", /only the newer version has this action: tasmota-iron command: ON/],
  ["import", /only the older version has this answer: file-\d+ import of temperature: 24 readings/],
  ["fleet", /only the older version has this alert: influx-cooler THRESHOLD rule-2: opens/],
] as const)(
  "the comparison finds the break of 0.6.0 in the story %s",
  OPTIONS,
  async ([kind, line], { skip }) => {
    skip(!hasRelease("0.6.0"), LACKS);
    const { code, stdout, stderr } = await compare(`--older 0.5.0 --newer 0.6.0 --kind ${kind} --seed 1`);
    expect([stdout, code], stderr).toEqual([expect.stringMatching(line), 1]);
  },
);
