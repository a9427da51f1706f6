// @needs arm-gcc
/** What Raft costs a Cortex-M0+, for three peers and 64 entries. A build repeats to the byte. */
import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { buildRaft } from "../../../boards/toolchain/image/raft-image.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";
import { IS_HUNT } from "../../support/tier.ts";

const folder = scratchFolder();

test.each([
  ["the example app", "firmware/raft/counter.ts"],
  // With reads and changes of the voters, which an app links only when it calls them.
  ...(IS_HUNT ? [["an app that uses all", "test/fixtures/raft/whole.ts"] as [string, string]] : []),
])("%s takes at most 24 KB of flash and 8 KB of state", async (_what, app) => {
  const image = await buildRaft(PICO, app);
  // All of the image: Raft, journal, links and app, and the port's start-up, clocks, UARTs, flash and pins.
  expect(image.flashBytes).toBeLessThanOrEqual(24 * 1024);
  // All of the module's memory: the node with its log, the machine, journal and line buffers, and variables.
  const globals = image.sizes.find(({ name, place }) => name === "module" && place === "ram")?.bytes ?? 0;
  expect(globals).toBeGreaterThan(0);
  expect(image.module.memoryBytes + globals).toBeLessThanOrEqual(8 * 1024);
  // With the stack, and the rings of both lines.
  expect(image.ramBytes).toBeLessThanOrEqual(12 * 1024);
});

test("the command line prints those sizes, and writes the image", async () => {
  await dialogue().prints(
    `build firmware/raft/counter.ts --raft --board pico --out ${folder}`,
    /flash: \d+ bytes\nRAM: .*\nwritten to/,
  );
  expect(existsSync(`${folder}/counter-pico.uf2`)).toBe(true);
});
