// @module-tag hunt
// @module-tag long
// @module-tag release
// @needs git namespaces
/**
 * A site that runs a release since 0.7.0 is upgraded one process after the other while its devices talk, and taken
 * back: nothing is lost and nothing comes twice. The versions are built from the repository's history.
 */
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { expectCleanRun } from "../chaos/expect-clean-run.ts";
import { ROOT, run } from "../support/processes.ts";
import { drawVariants } from "../support/tier.ts";
import { programOf, removePrograms } from "./programs.ts";
import { RELEASED_COMMITS, releasedSince } from "./versions.ts";

const OPTIONS = { timeout: 600_000 };
afterAll(removePrograms);

async function upgrade(from: string, how: readonly string[]): Promise<unknown> {
  const program = join(ROOT, "test/support/site/upgrade.ts");
  const args = [program, await programOf(from), join(ROOT, "build/programs/cli.js"), ...how];
  const { code, stdout, stderr } = await run(process.execPath, args);
  expect([code, stderr]).toEqual([0, ""]);
  return JSON.parse(stdout.trim().split("\n").at(-1) ?? "");
}

test("a small site of the last release is upgraded node by node", OPTIONS, async () => {
  const commit = Object.values(RELEASED_COMMITS).at(-1) ?? "";
  await expectCleanRun("upgrade-short", "--from", await programOf(commit));
});

const WHOLE = { what: "in the end", lost: 0, forwardedTwice: 0 };
const UNDER_LOAD = releasedSince("0.7.0").flatMap((version): [string, () => Promise<void>][] => {
  const commit = RELEASED_COMMITS[version];
  return [
    [
      `of ${version} whose gateways copy no logs is upgraded`,
      async () => expect(await upgrade(commit, [])).toMatchObject(WHOLE),
    ],
    [
      `of ${version} whose gateways copy each other's logs is upgraded, and taken back`,
      async () => expect(await upgrade(commit, ["copies", "back"])).toMatchObject(WHOLE),
    ],
    [
      `of ${version} is upgraded node by node`,
      async () => expectCleanRun("upgrade", "--from", await programOf(commit)),
    ],
  ];
});

test.each(drawVariants(UNDER_LOAD))("a site under load %s", OPTIONS, (_, work) => work());
