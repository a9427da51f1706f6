/** A node does not dial a removed node whose address another node has taken. */
import { expect, test } from "vitest";
import { dialledPeers, type KnownPeers } from "../../../host/cluster/dialled-peers.ts";

const FIRST = [
  [1, "a:1"],
  [2, "b:1"],
  [3, "c:1"],
] as const;
const dialled = (more: Partial<KnownPeers>): number[] => {
  const known = { id: 1, configured: new Map(FIRST), announced: FIRST, members: [1, 2, 3], ...more };
  return [...dialledPeers(known).keys()].sort();
};

test("a removed node is dialled until another node announces its address", () => {
  expect(dialled({ members: [1, 3] })).toEqual([1, 2, 3]);
  // The new node announces itself before it becomes a member.
  expect(dialled({ members: [1, 3], announced: [...FIRST, [4, "b:1"]] })).toEqual([1, 3, 4]);
});

test("two members with one address are both dialled, so that the mistake is reported", () => {
  expect(dialled({ members: [1, 2, 3, 4], announced: [...FIRST, [4, "b:1"]] })).toEqual([1, 2, 3, 4]);
});

test("a new node that replays the log does not dial its predecessor at its own address", () => {
  const configured = new Map([FIRST[0], FIRST[2], [4, "b:1"]]);
  expect(dialled({ id: 4, configured })).not.toContain(2);
});
