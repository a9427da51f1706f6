// @module-tag hunt
// @module-tag release
/** An emulated Pico in a simulated site, from the command line. */

import { expect, test } from "vitest";
import { MAIN, run } from "../../support/processes.ts";
import { V8_FLAGS } from "../../support/v8-flags.ts";

test("what a Pico says under all faults is on three gateways, and forwarded once", async () => {
  const site = ["--gateways", "3", "--copies", "--boards", "1", "--picos", "1", "--for", "20s"];
  const { code, stdout, stderr } = await run(process.execPath, [
    ...V8_FLAGS,
    MAIN,
    "world",
    "run",
    ...site,
    "--json",
  ]);
  const { violation, messages, forwarded } = JSON.parse(stdout);
  expect([code, stderr, violation]).toEqual([0, "", undefined]);
  expect(forwarded).toBeGreaterThan(5);
  expect(messages).toBe(3 * forwarded);
}, 300_000);
