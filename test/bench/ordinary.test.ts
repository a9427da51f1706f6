// @module-tag hunt
// @needs arm-gcc
/** Emulated cycles are exact, so the goals of the suite `ordinary` can be tested. */
import { existsSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { measurePeer } from "../../bench/ordinary/bare-chip.ts";
import { ordinarySuite } from "../../bench/ordinary/ordinary.ts";
import {
  buildPrograms,
  FIRMWARE_PROGRAMS,
  PROGRAMS,
  PROGRAMS_FOLDER,
} from "../../bench/ordinary/programs.ts";
import { MICROPYTHON_SOURCES } from "../../scripts/testing/test-programs.ts";
import { expectRows } from "../support/bench-rows.ts";
import { createAppFolder } from "../support/boards/app-folder.ts";

const LONG = { timeout: 900_000 };

test("counting under string keys gives C's result in at most 3 times its cycles", LONG, async () => {
  const folder = createAppFolder("ordinary");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const ours = (await buildPrograms(folder, ["keys"]))("keys");
  const peer = await measurePeer(folder, [join(PROGRAMS_FOLDER, "keys.c")]);
  expect(ours.result).toBe(peer.result);
  expect(ours.cycles).toBeLessThan(3 * peer.cycles);
});

test("TypeScript, C and MicroPython compute the same, and all goals are met", LONG, async () => {
  const rows = await ordinarySuite({ rounds: 1, scale: 1, folder: tmpdir(), say: () => {} });
  expectRows(rows);
  // MicroPython and the last release are measured where their sources are there. Each side also has a mean.
  const count = (name: string) => rows.filter(({ peer }) => peer.name === name).length;
  const [usual, firmware] = [Object.keys(PROGRAMS).length, Object.keys(FIRMWARE_PROGRAMS).length];
  expect(count("gcc -O2")).toBe(usual + firmware + 1);
  expect(count("MicroPython")).toBe(existsSync(MICROPYTHON_SOURCES) ? usual + 1 : 0);
  const missed = rows.filter(({ ratio, goal }) => ratio < (goal ?? 0));
  if (missed.length > 0)
    expect.fail(missed.map(({ claim, ratio }) => `${claim} has the ratio ${ratio}.`).join("\n"));
});
