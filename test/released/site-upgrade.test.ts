// @module-tag long
// @needs git namespaces
/**
 * A site that runs earlier versions is upgraded one process after the other while its devices talk, and taken
 * back: nothing is lost and nothing comes twice. The versions are built from the repository's history.
 */
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { expectCleanRun } from "../chaos/expect-clean-run.ts";
import { ROOT, run } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";
import { lacks, programOf, quickProgramOf, removePrograms } from "./programs.ts";
import { FIRST_REPLICATING_COMMIT, RELEASED_COMMITS, releasedSince } from "./versions.ts";

const OPTIONS = { timeout: 600_000 };
afterAll(removePrograms);

async function upgrade(from: string, how: readonly string[]): Promise<unknown> {
  const program = join(ROOT, "test/support/site/upgrade.ts");
  const args = [program, await programOf(from), join(ROOT, "build/programs/cli.js"), ...how];
  const { code, stdout, stderr } = await run(process.execPath, args);
  expect([code, stderr]).toEqual([0, ""]);
  return JSON.parse(stdout.trim().split("\n").at(-1) ?? "");
}

test("a small site of the last release is upgraded node by node", OPTIONS, async ({ skip }) => {
  const commit = Object.values(RELEASED_COMMITS).at(-1) ?? "";
  const reason = await lacks(commit);
  skip(reason !== undefined, reason);
  await expectCleanRun("upgrade-short", "--from", await quickProgramOf(commit));
});

describe.runIf(IS_HUNT)("a site under load", () => {
  const whole = { what: "in the end", lost: 0, forwardedTwice: 0 };
  test("of the first release is upgraded", OPTIONS, async () => {
    expect(await upgrade(RELEASED_COMMITS["0.1.0"], [])).toMatchObject(whole);
  });
  test("whose gateways copy each other's logs is upgraded, and taken back", OPTIONS, async () => {
    expect(await upgrade(FIRST_REPLICATING_COMMIT, ["copies", "back"])).toMatchObject(whole);
  });
  test.each(releasedSince("0.2.0"))("of %s is upgraded node by node", OPTIONS, async (version) => {
    await expectCleanRun("upgrade", "--from", await programOf(RELEASED_COMMITS[version]));
  });
});
