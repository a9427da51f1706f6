// @module-tag slow
// @module-tag release
// @needs curl namespaces
/** The tutorials work: their commands are read from the Markdown and run, and print what the pages show. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ROOT, run } from "../support/processes.ts";
import { byTier, drawVariants } from "../support/tier.ts";
import { timeoutFor } from "../support/timeout.ts";
import { firstPages } from "../support/tutorials/first-pages.ts";
import { matchShown } from "../support/tutorials/shown-output.ts";
import { readSteps } from "../support/tutorials/steps.ts";

const FOLDER = join(ROOT, "docs/tutorials");
// The first page installs the package, which pack.test.ts covers.
const FIRST_PAGES = {
  name: "the manual's first pages",
  files: firstPages()
    .slice(1)
    .map((page) => join(ROOT, page)),
};
const OTHERS = readdirSync(FOLDER).map((name) => ({ name, files: [join(FOLDER, name)] }));
/** Each tutorial starts dozens of processes, and some wait for a minute. So `--all` has only one of them. */
const tutorials = byTier({
  short: OTHERS.filter(({ name }) => name === "pico-sensor.md"),
  hunt: [FIRST_PAGES, ...drawVariants(OTHERS)],
});

test.concurrent.each(tutorials)(
  "a reader can follow $name",
  { timeout: timeoutFor(1, 300_000) },
  async ({ files }) => {
    const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
    const follow = [process.execPath, join(ROOT, "test/support/tutorials/follow.ts"), ...files];
    const { code, stdout, stderr } = await run("unshare", [...asRoot, "--net", ...follow]);
    expect(code, `${stdout}\n${stderr}`).toBe(0);
    expect(stdout).toContain("$ tardi ");
    // No tutorial has a wrong address or a wrong clock, although one replaces a node that was killed.
    expect(stdout).not.toMatch(/NODE_FOREIGN|CLOCK_DRIFT/);
  },
);

describe("the comparison with a page", () => {
  const shown = ["lamp-01  online  lamp 0.2.0  2 s ago  0"];
  test("allows other spacing, times and counts", () => {
    expect(matchShown(shown, "device\nlamp-01 online lamp 0.2.0 11 s ago 0\n")).toBeDefined();
  });
  test.each([
    "lamp-02 online lamp 0.2.0 2 s ago 0",
    "lamp-01 offline lamp 0.2.0 2 s ago 0",
    "lamp-01 online lamp 0.3.0 2 s ago 0",
    "lamp-01 online lamp 0.2.0 2 s ago 4",
  ])("refuses %s", (printed) => {
    expect(matchShown(shown, printed)).toBeUndefined();
  });
  test("finds the full text of a shortened word", () => {
    expect(matchShown(["Password: ab…"], "Password: xyz")).toEqual(new Map([["ab…", "xyz"]]));
  });
  test("refuses a block of commands that it would not run", () => {
    expect(() => readSteps("```sh\ntardi devices\n```\n")).toThrow("skip");
  });
});
