// @module-tag hunt
/**
 * The native suite runs small here, so that it cannot rot; cycles are exact, but nothing is asserted about
 * how many.
 */
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { nativeSuite } from "../../bench/firmware/native.ts";
import { formatRows } from "../../bench/support/rows.ts";
import { expectRows } from "../support/bench-rows.ts";

test("native: AssemblyScript, TypeScript and C compute the same on the emulated M0+", async () => {
  const rows = await nativeSuite({ rounds: 1, scale: 0.01, folder: tmpdir(), say: () => {} });
  expectRows(rows);
  expect(rows).toHaveLength(50);
  expect(formatRows(rows)).toMatch(
    /^measurement +AssemblyScript +C -O2 +C -Os +TypeScript\n(.*\n)?CRC-32 of 1 KiB \(cycles\)( +\d+){4}$/im,
  );
  // Kernels: each with C at -O2, which has the goal, and at -Os.
  expect(rows.filter(({ goal }) => goal === 0.4).map(({ unit }) => unit)).toEqual([
    "cycles",
    "cycles",
    "cycles",
  ]);
  expect(rows.at(-1)).toMatchObject({ goal: 5 });
});
