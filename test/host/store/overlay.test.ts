/** Changes that are kept in memory over a store. */
import { expect, test } from "vitest";
import { memoryState } from "../../../host/store/memory-state.ts";
import { Overlay } from "../../../host/store/overlay.ts";

test("a layer takes over the writes and deletions of the one above it", () => {
  const earlier = new Overlay(memoryState());
  earlier.transact(({ put }) => {
    for (const key of ["kept", "changed", "deleted"]) put(key, Uint8Array.of(1));
  });
  const later = new Overlay(earlier);
  later.transact((transaction) => {
    transaction.put("changed", Uint8Array.of(2));
    transaction.delete("deleted");
  });
  earlier.absorb(later);
  expect(["kept", "changed", "deleted"].map((key) => earlier.get(key)?.[0])).toEqual([1, 2, undefined]);
});
