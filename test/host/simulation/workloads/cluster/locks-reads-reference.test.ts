/** The judges of locks, of reads, of applied entries and of matching logs. */
import { describe, expect, test } from "vitest";
import type { MachineEntry } from "../../../../../host/cluster/driver/replicated-machine.ts";
import { encodeCommand } from "../../../../../host/cluster/kv/command.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { Locks } from "../../../../../host/simulation/workloads/cluster/locks.ts";
import { LogInvariants } from "../../../../../host/simulation/workloads/cluster/log-invariants.ts";
import { Reads } from "../../../../../host/simulation/workloads/cluster/reads.ts";
import { Reference } from "../../../../../host/simulation/workloads/cluster/reference.ts";
import type { SimulatedNode } from "../../../../../host/simulation/workloads/cluster/simulated-node.ts";
import { standIn } from "../../../../support/stand-in.ts";

test.each([
  [100, 8, true],
  [101, 8, false],
  [undefined, 8, false],
  [100, 7, false],
])("a lock with token 7 until %s ms, and token %d from 100 ms, is right: %s", (untilMs, token, isRight) => {
  const locks = new Locks(0.25);
  locks.believe({ by: 2, token, fromMs: 100 });
  const end = locks.believe({ by: 1, token: 7, fromMs: 10 });
  if (untilMs !== undefined) end(untilMs);
  expect([locks.used, locks.marginShare]).toEqual([2, 0.75]);
  expect(locks.judge()).toEqual(
    isRight ? undefined : expect.stringContaining("fencing of locks: client 1 held token 7"),
  );
});

describe("reads", () => {
  async function read(node: object | undefined, isPaused = false) {
    const clock = new SimulatedClock();
    const stale: string[] = [];
    const reads = new Reads({ clock, commits: () => 5, onStale: (what) => stale.push(what) });
    const usual = { leader: 1, driver: { read: async () => undefined }, machine: { appliedIndex: 5 } };
    reads.press(standIn({ id: 2, isPaused, node: node && { ...usual, ...node } }), {
      everyMs: 10,
      forMs: 20,
    });
    await clock.advance(100);
    return [reads.answered, stale[0]];
  }

  test("must see every entry that was applied before", async () => {
    expect(await read({})).toEqual([3, undefined]);
    expect(await read({ machine: { appliedIndex: 4 } })).toEqual([
      3,
      expect.stringContaining("stale read: node 2 read at entry 4"),
    ]);
  });

  test("are not counted at a node that cannot answer", async () => {
    for (const node of [
      undefined,
      { isStopped: true },
      { leader: 0 },
      { driver: { read: () => Promise.reject() } },
    ])
      expect(await read(node)).toEqual([0, undefined]);
    expect(await read({}, true)).toEqual([0, undefined]);
  });
});

describe("the reference", () => {
  const entry = (index: number, term: number, key = "a"): MachineEntry => ({
    index,
    term,
    payload: encodeCommand(
      { op: "put", key, value: Uint8Array.of(1) },
      { id: 1, sequence: 1, acknowledgedBelow: 0 },
    ),
  });

  test("takes each entry once, and refuses a gap and another entry at a known index", async () => {
    const reference = new Reference({});
    expect(reference.applied([entry(1, 3)])).toBeUndefined();
    const { digest } = reference;
    expect(reference.applied([entry(1, 3), entry(2, 4)])).toBeUndefined();
    expect(reference.applied([entry(4, 4)])).toBe("entry 4 was applied before entry 3");
    for (const other of [entry(2, 5), entry(2, 4, "b")])
      expect(reference.applied([other])).toContain("state machine safety: entry 2");
    await reference.settled();
    expect([reference.commits, ...[0, 1, 2, 3].map((index) => reference.termAt(index))]).toEqual([
      2, 0, 3, 4, 0,
    ]);
    expect(reference.digest).not.toBe(digest);
  });
});

describe("logs", () => {
  const node = (id: number, terms: readonly number[], status: object = {}) =>
    standIn<SimulatedNode>({
      id,
      node: {
        id,
        driver: {
          termAt: (index: number) => terms[index - 1] ?? 0,
          status: {
            first: 1,
            last: terms.length,
            violations: 0,
            members: [{ id: 1, role: "voter" }],
            ...status,
          },
        },
      },
    });
  const raft = (committed = { index: 0, term: 0 }) =>
    new LogInvariants(standIn({ commits: 0 }), standIn({ committed }));

  test.each([
    ["a prefix", [1, 1], {}, undefined],
    ["another end", [1, 1, 3], {}, undefined],
    ["another end with other members", [1, 1, 3], { members: [] }, undefined],
    ["a prefix with other members", [1, 1], { members: [] }, undefined],
    ["a difference within its snapshot", [2, 1, 2], { first: 2 }, undefined],
    ["a difference below an agreement", [2, 1, 2], {}, "nodes 1 and 2 differ at 1 and agree above it"],
    ["the same last entry and other members", [1, 1, 2], { first: 3, members: [] }, "have other members"],
    [
      "an outgoing member",
      [1, 1, 2],
      { members: [{ id: 1, role: "voter", outgoing: true }] },
      "have other members",
    ],
    [
      "a leaving member",
      [1, 1, 2],
      { members: [{ id: 1, role: "voter", leaving: true }] },
      "have other members",
    ],
    ["a violation of its own", [1, 1, 2], { violations: 1 }, "node 2 saw 1 things"],
  ])("a node with %s", (_, terms, status, words) => {
    expect(raft().look([node(1, [1, 1, 2]), node(2, terms, status), standIn({})])).toEqual(
      words && expect.stringContaining(words),
    );
  });

  test("a new leader holds what was called committed, although no node has applied it", () => {
    const elect = (terms: readonly number[], first = 1) =>
      raft({ index: 2, term: 1 }).elected(node(1, terms, { first }), 3);
    expect([elect([1, 1]), elect([1, 9, 2], 3)]).toEqual([undefined, undefined]);
    for (const verdict of [elect([1]), elect([1, 2]), elect([1, 2], 2)])
      expect(verdict).toContain("which was called committed");
  });

  test("another protocol than Raft may have logs and leaders that Raft rules out", () => {
    const other = new LogInvariants(standIn({}), undefined);
    const [one, two] = [node(1, [1, 2]), node(2, [2, 2])];
    expect([other.elected(one, 1), other.elected(two, 1), other.look([one, two]), other.elections]).toEqual([
      undefined,
      undefined,
      undefined,
      1,
    ]);
  });
});
