// @module-tag hunt
// @module-tag release
// @needs git
/** Today's code behaves like the last release. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { expectNoFindings } from "../../support/findings.ts";
import { type Ran, run } from "../../support/processes.ts";
import { seedOr } from "../../support/tier.ts";
import { hasRelease } from "../built-release.ts";
import { LAST_VERSION } from "../versions.ts";

const OPTIONS = { timeout: 600_000 };
const LACKS = "This clone lacks the releases. Run: git fetch --unshallow";

function compare(args: string): Promise<Ran> {
  return run(process.execPath, [join(import.meta.dirname, "compare.ts"), ...args.split(" ")]);
}

test("today's code acts, alerts and answers like the last release", OPTIONS, async ({ skip }) => {
  skip(!hasRelease(LAST_VERSION), LACKS);
  const { code, stdout, stderr } = await compare(`--stories 8 --seed ${seedOr(1)}`);
  if (code !== 0) console.info(stdout + stderr);
  expect(stdout, stderr).toMatch(/^\d+ passed, /m);
  expectNoFindings(stdout.match(/^Seed \d+ (differs|failed): .*/gm) ?? []);
  expect(code, stderr).toBe(0);
});
