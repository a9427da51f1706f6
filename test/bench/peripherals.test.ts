// @module-tag hunt
/** The peripherals suite runs small here. Its times are emulated, so its goals hold on any machine. */
import { expect, test } from "vitest";
import { peripheralsSuite } from "../../bench/firmware/peripherals.ts";
import { expectRows } from "../support/bench-rows.ts";

test("peripherals: SPI and a sensor at 500 Hz meet their goals", async () => {
  const rows = await peripheralsSuite({ rounds: 1, scale: 0.01, folder: "", say: () => {} });
  expectRows(rows);
  expect(rows.filter(({ ratio }) => ratio < 1)).toEqual([]);
}, 300_000);
