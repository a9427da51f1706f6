/** Dotted version vectors, the hash tree over keys, and a member's rows. */
import { expect, test } from "vitest";
import { childrenOf, hashOf, isLeaf, MerkleTree } from "../../../../host/library/replication/merkle-tree.ts";
import { Rows } from "../../../../host/library/replication/rows.ts";
import {
  joined,
  NO_VERSIONS,
  resolved,
  siblingsOf,
  writerOf,
  written,
} from "../../../../host/library/replication/versions.ts";
import { countingRandom, fakeStore, range } from "../../../support/small-fakes.ts";

const base = written(NO_VERSIONS, "a", 10.5, "1");

test("a write replaces what it has seen, and concurrent ones stay side by side in one order", () => {
  const [left, right] = [written(base, "a", 5, "2"), written(base, "b", 5, "3")];
  expect(right).toEqual({
    seen: [
      ["a", 1],
      ["b", 1],
    ],
    siblings: [{ writer: "b", count: 1, stampMs: 11, json: "3" }],
  });
  expect([joined(base, left), joined(left, base), joined(left, left), joined(undefined, left)]).toEqual([
    left,
    left,
    left,
    left,
  ]);
  for (const both of [joined(left, right), joined(right, left), joined(joined(left, right), left)])
    expect([siblingsOf(both), both.seen]).toEqual([
      [3, 2],
      [
        ["a", 2],
        ["b", 1],
      ],
    ]);
});

test("without a merge the last writer wins, and with one a value wins over a deletion", () => {
  const sum = (values: readonly number[]) => 100 + values.reduce((a, b) => a + b);
  const deleted = joined(written(base, "b", 20, "2"), written(base, "a", 30, null));
  expect([
    resolved("k", deleted, undefined),
    resolved("k", deleted, sum),
    resolved("k", joined(deleted, written(base, "c", 1, "3")), sum),
  ]).toEqual([undefined, 2, 105]);
});

test("a writer's name stays with its disk", async () => {
  const [store, random] = [fakeStore(), countingRandom()];
  expect([await writerOf(store, 7, random), await writerOf(store, 7, random)]).toEqual(["7.1", "7.1"]);
});

test("each node of the tree is the sum of its children, down to the key's leaf", () => {
  const tree = new MerkleTree();
  for (const [key, hash] of [
    ["a", 9],
    ["a", 2 ** 48 - 1],
    ["b", 6],
    ["c", 7],
    ["c", undefined],
  ] as const)
    tree.set(key, hash);
  let nodes = [0];
  for (const _ of range(3)) {
    expect([nodes.some(isLeaf), nodes.reduce((sum, node) => sum + tree.sum(node), 0) % 2 ** 48]).toEqual([
      false,
      5,
    ]);
    nodes = nodes.flatMap(childrenOf);
  }
  expect([nodes[0], nodes.length, nodes.every(isLeaf), tree.sum(0)]).toEqual([273, 4096, true, 5]);
  expect(
    nodes
      .flatMap((node) => [...tree.leaf(node)].map(([key, hash]) => `${key} ${hash === tree.sum(node)}`))
      .sort(),
  ).toEqual(["a true", "b true"]);
  const hashes = range(64).map((at) => hashOf(`${at}`));
  expect([new Set(hashes).size, Math.ceil(Math.log2(Math.max(...hashes)))]).toEqual([64, 48]);
});

test("changes of a row take turns, are shown once stored, and notice another writer", async () => {
  const [store, heard] = [fakeStore(), [] as string[]];
  store.texts.set("p/b", "1");
  const rows = await Rows.open<number>(store, "p/");
  rows.follow((key, text) => heard.push(`${key} ${text}`));
  const changes = range(2).map(() => rows.change("a", (row = 0) => row + 1));
  expect([
    rows.get("a"),
    await Promise.all(changes),
    await rows.change("a", (row) => row),
    rows.keys(),
  ]).toEqual([undefined, [1, 2], 2, ["a", "b"]]);
  await rows.change("b", () => undefined);
  store.texts.set("p/a", "9");
  await expect(rows.change("a", () => 3)).rejects.toMatchObject({ code: "LOG_LOCKED" });
  expect([heard, rows.keys()]).toEqual([["b 1", "a 1", "a 2", "b undefined"], ["a"]]);
});
