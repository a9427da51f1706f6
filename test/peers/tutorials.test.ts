// @module-tag hunt
// @module-tag release
// @needs avrdude cmake curl namespaces qemu-riscv riscv-gcc socat
/**
 * The tutorials work: their commands are read from the Markdown and run, and print what the pages show. The `tardi` that
 * runs them is the tarball, installed outside the checkout and outside the reader's folder, as a global one is.
 */
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { scratchFolder } from "../support/command-line.ts";
import { packedTarball } from "../support/environments/tarball.ts";
import { installTarball } from "../support/installed-package.ts";
import { ROOT, run } from "../support/processes.ts";
import { byTier, drawVariants } from "../support/tier.ts";
import { timeoutFor } from "../support/timeout.ts";
import { firstPages } from "../support/tutorials/first-pages.ts";
import { matchShown } from "../support/tutorials/shown-output.ts";
import { readSteps } from "../support/tutorials/steps.ts";
import { withOwnSocket } from "../support/tutorials/usb-socket.ts";

const FOLDER = join(ROOT, "docs/tutorials");
// The first page installs the package, which pack.test.ts covers.
const FIRST_PAGES = {
  name: "the manual's first pages",
  files: firstPages()
    .slice(1)
    .map((page) => join(ROOT, page)),
};
const OTHERS = readdirSync(FOLDER).map((name) => ({ name, files: [join(FOLDER, name)] }));
const GUIDES = ["third-party-devices.md#Connect an Arduino with Firmata", "plugins.md"].map((name) => ({
  name,
  files: [join(ROOT, "docs/guides", name)],
}));
/** Each tutorial starts dozens of processes, or compiles several times. So the short form has only one. */
const tutorials = byTier({
  short: [...OTHERS.filter(({ name }) => name === "pico-sensor.md"), ...GUIDES],
  hunt: [FIRST_PAGES, ...drawVariants([...OTHERS, ...GUIDES])],
});

const folder = scratchFolder();
let installed = "";
beforeAll(async () => {
  cpSync(await packedTarball(), join(folder, "package.tgz"));
  installed = await installTarball("package.tgz", folder);
}, 300_000);

test.concurrent.each(tutorials)(
  "a reader can follow $name",
  { timeout: timeoutFor(1, 300_000) },
  async ({ files }) => {
    const follow = [process.execPath, join(ROOT, "test/support/tutorials/follow.ts"), installed, ...files];
    const { code, stdout, stderr } = await run("unshare", withOwnSocket(follow));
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
    expect(() => readSteps("<!-- test: skip -->\n```console\n$ tardi flash a\n```\n")).toThrow(
      "Plug a board",
    );
  });
});
