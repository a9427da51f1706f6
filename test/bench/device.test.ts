// @module-tag hunt
// @needs arm-gcc
/**
 * The device suite runs small here, so that it cannot rot. Cycles are exact, so the compiler is held to its
 * share of gcc's.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { deviceSuite } from "../../bench/firmware/device.ts";
import { expectRows } from "../support/bench-rows.ts";

test("device: every policy decides in AssemblyScript as in C on the emulated M0+, and all keep to their goals in bytes", async () => {
  const folder = mkdtempSync(join(tmpdir(), "bench-device-"));
  try {
    const rows = await deviceSuite({ rounds: 1, scale: 0.01, folder, say: () => {} });
    expectRows(rows);
    const units = (unit: string) => rows.filter((row) => row.unit === unit).length;
    // 18 decisions, four of them also against 400 cycles; 13 policies, and a goal in bytes of each kind.
    // At this scale one policy is built alone.
    // Beside gcc's route: the decisions, their mean, the image.
    expect([units("cycles"), units("bytes of RAM"), units("bytes of flash")]).toEqual([22 + 19, 14, 3 + 1]);
    // Only the goals in bytes are asserted. The cycles are reported by `npm run bench -- device`.
    const inBytes = rows.filter(({ unit, goal }) => unit.startsWith("bytes") && goal !== null);
    expect(inBytes).toHaveLength(3);
    expect(rows.find(({ claim }) => claim === "compiler: geometric mean")?.ratio).toBeGreaterThan(1 / 0.85);
    expect(inBytes.filter(({ goal, ratio }) => ratio < (goal ?? 0)).map(({ claim }) => claim)).toEqual([]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, 300_000);
