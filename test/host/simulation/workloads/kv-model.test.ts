/** The model of one key, against which the histories of a store's clients are judged. */
import { expect, test } from "vitest";
import { kvModel } from "../../../../host/simulation/workloads/linearizability/models.ts";

const SWAP = { kind: "compare-and-set", key: "k", from: 1, to: 2 } as const;

test.each([
  [1, { kind: "get", key: "k" }, 1, 1, "get k -> 1"],
  [1, { kind: "get", key: "k" }, null, undefined, "get k -> null"],
  [1, { kind: "get", key: "k" }, undefined, 1, "get k -> ?"],
  [1, { kind: "put", key: "k", value: 3 }, true, 3, "put k 3 -> true"],
  [1, { kind: "delete", key: "k" }, true, null, "delete k -> true"],
  [1, SWAP, true, 2, "compare-and-set k 1 to 2 -> true"],
  [1, SWAP, false, undefined, "compare-and-set k 1 to 2 -> false"],
  [5, SWAP, true, undefined, "compare-and-set k 1 to 2 -> true"],
  [5, SWAP, undefined, 5, "compare-and-set k 1 to 2 -> ?"],
] as const)("at the value %i, %j with the answer %s leads to %s", (state, input, output, next, words) => {
  expect([kvModel.step(state, input, output), kvModel.describe?.(input, output)]).toEqual([next, words]);
});
