/** Keys in the order of their UTF-8, in one map and in changes over a store. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { memoryState } from "../../../host/store/memory-state.ts";
import { compareKeys, OrderedMap } from "../../../host/store/ordered-map.ts";
import { Overlay } from "../../../host/store/overlay.ts";
import { pagesIn } from "../../../host/store/state-store.ts";
import { bytesOf, range, textOf } from "../../support/small-fakes.ts";

test("characters beyond the basic plane come after all others, as in UTF-8", () => {
  const sorted = ["a", "ab", "b", "\ud7ff", "\ue000", "\uffff", "\u{10000}", "\u{103ff}", "\u{10ffff}"];
  const map = new OrderedMap<number>();
  for (const key of sorted.toReversed()) map.set(key, 0);
  const keys: string[] = [];
  map.forEach((key) => void keys.push(key));
  expect([sorted.toReversed().sort(compareKeys), keys]).toEqual([sorted, sorted]);
});

test("ranges cross the blocks of a large map in both directions, also after blocks have emptied", () => {
  const map = new OrderedMap<number>();
  for (const at of range(1500)) map.set(`${1000 + ((at * 7) % 1500)}`, at);
  expect(range(901, 1200).filter((key) => map.delete(`${key}`) && !map.delete(`${key}`)).length).toBe(901);
  const left = [...range(200, 1000), ...range(399, 2101)].map(String);
  for (const [from, to] of [
    ["", "9"],
    ["1199", "2102"],
    ["2101", "2499"],
    ["1500", "1600"],
    ["2200", "2200"],
  ] as const)
    for (const reverse of [false, true])
      for (const limit of [1, 999]) {
        const within = left.filter((key) => key >= from && key < to);
        const keys = map.range({ from, to, limit, reverse }).map(([key]) => key);
        assert.deepEqual(keys, (reverse ? within.reverse() : within).slice(0, limit));
      }
  expect(map.size).toBe(599);
});

async function overlaid() {
  const below = memoryState();
  await below.transaction(({ put }) => {
    for (const key of "acdeh") put(key, bytesOf(key));
  });
  const overlay = new Overlay(below);
  overlay.transact((transaction) => {
    for (const key of "bcg") transaction.put(key, bytesOf(key.toUpperCase()));
    for (const key of "def") transaction.delete(key);
  });
  const values = (options: object = {}, reader: Pick<Overlay, "range"> = overlay) =>
    [...reader.range({ from: "a", to: "z", ...options })].map(([, value]) => textOf(value)).join("");
  return { below, overlay, values };
}

test("changes hide and replace what is below, with every limit and in both directions", async () => {
  const { below, overlay, values } = await overlaid();
  expect(range(6, 1).map((limit) => values({ limit }))).toEqual(["a", "aB", "aBC", "aBCG", "aBCGh", "aBCGh"]);
  expect(range(5, 1).map((limit) => values({ limit, reverse: true }))).toEqual([
    "h",
    "hG",
    "hGC",
    "hGCB",
    "hGCBa",
  ]);
  expect([overlay.get("a"), overlay.get("d"), overlay.size, overlay.bytes]).toEqual([
    bytesOf("a"),
    undefined,
    6,
    9,
  ]);
  await below.transaction((transaction) => overlay.writeTo(transaction));
  expect(values({}, below)).toBe("aBCGh");
  expect(
    [2, 5].map((size) => [...pagesIn(below, { from: "a", to: "z" }, size)].map(({ length }) => length)),
  ).toEqual([[2, 2, 1], [5]]);
});

test("a transaction that throws leaves nothing, and a later layer can be taken over", async () => {
  const { overlay, values } = await overlaid();
  for (const last of [() => overlay.transact(() => undefined), () => JSON.parse("{")])
    expect(() =>
      overlay.transact(({ put }) => {
        for (const key of "bbx") put(key, bytesOf("changed"));
        last();
      }),
    ).toThrow();
  expect(() => overlay.transact(({ put }) => put("", bytesOf("")))).toThrow(RangeError);
  expect([values(), overlay.bytes]).toEqual(["aBCGh", 9]);
  const later = new Overlay(overlay);
  const shares = [..."xb"].map((key) => {
    later.transact(({ put }) => put(key, bytesOf("__")));
    return later.sharesKeyWith(overlay);
  });
  overlay.absorb(later);
  expect([shares, values(), overlay.bytes]).toEqual([[false, true], "a__CGh__", 13]);
});
