/** What the analysis knows of an array that is read at an unknown index. */
import { expect, test } from "vitest";
import type { Module } from "../../../boards/toolchain/back-end/decode.ts";
import { Memory } from "../../../boards/toolchain/inspect/memory.ts";
import { addressesIn, computedFrom, exactly } from "../../../boards/toolchain/inspect/values.ts";

test.each([1, 2, 4, 8])("an element of %i bytes may hold whatever was written among equal ones", (width) => {
  const memory = new Memory({ data: [], globals: [] } as unknown as Module);
  memory.store(exactly(1024), 3 * width, width, exactly(5), true);
  memory.store(exactly(1024), 9 * width, width, exactly(7), false);
  expect(memory.load(computedFrom(exactly(1024)), 0, width).among).toEqual([0n, 5n, 7n]);
});

test("a computed number remembers the objects that it may point into", () => {
  const { bases } = computedFrom(...[196_607, 1030, 1024, 8, 196_608].map(exactly));
  expect(addressesIn(bases)).toEqual([0, 1024, 196_592]);
});
