/** The model of a node's disk, and the judge of messages that rests on it, at their boundaries. */
import { describe, expect, test, vi } from "vitest";
import { ENTRY_KIND, encodeRun } from "../../../../../host/cluster/raft-log/entry.ts";
import type { RaftLog } from "../../../../../host/cluster/raft-log/raft-log.ts";
import { DurabilityModel } from "../../../../../host/simulation/workloads/cluster/durability-model.ts";
import { MessageInvariants } from "../../../../../host/simulation/workloads/cluster/message-invariants.ts";
import { standIn } from "../../../../support/stand-in.ts";

const runOf = (terms: readonly number[], kind: number = ENTRY_KIND.command) =>
  encodeRun(terms.map((term) => ({ term, kind, flags: 0, payload: new Uint8Array(8) })));

function disk() {
  const model = new DurabilityModel();
  const [onChanges, onSecondVote, onDurable] = [vi.fn(), vi.fn(), vi.fn()];
  let token = 0;
  const next = () => ++token;
  const log = model.watch(standIn<RaftLog>({ save: next, compact: next, reset: next, onDurable }), {
    onChanges,
    onSecondVote,
  });
  return {
    model,
    log,
    onChanges,
    onSecondVote,
    append: (firstIndex: number, terms: number[], kind?: number) =>
      log.save({ entries: { firstIndex, run: runOf(terms, kind) } }),
    sync: (upTo = token) => onDurable.mock.calls[0]?.[0](upTo),
    reopen: (firstIndex: number, terms: number[], kind?: number) =>
      model.reopened({
        term: 9,
        vote: 4,
        firstIndex,
        lastIndex: firstIndex + terms.length - 1,
        entries: runOf(terms, kind),
        tornBytes: 0,
      }),
  };
}

test("entries are held once their own write is durable, and until a later one cuts them off", () => {
  const { model, log, append, sync } = disk();
  const held = () => [1, 2, 3].map((index) => [1, 2].find((term) => model.holds(index, term)) ?? 0).join("");
  const first = append(1, [1, 1, 1]);
  append(2, [2]);
  log.save({ state: { term: 2, vote: 0 } });
  const states = [0, first, undefined].map((token) => {
    sync(token);
    return `${held()} ${model.last} ${model.term}`;
  });
  expect(states).toEqual(["000 0 0", "111 3 0", "120 2 2"]);
});

test("a snapshot stands for its entries, and a log that is reset may lose all", () => {
  const { model, log, append, sync, reopen } = disk();
  append(1, [1, 1, 2]);
  sync();
  for (const index of [2, 1]) log.compact(standIn({ index, term: 1 }));
  expect([model.base, model.holds(2, 7), model.holds(3, 7), reopen(3, [2])]).toEqual([
    2,
    true,
    false,
    undefined,
  ]);
  expect([model.term, model.vote, model.holds(3, 2), reopen(3, [])]).toEqual([
    9,
    4,
    true,
    "entry 3 of term 2 is gone after a crash",
  ]);
  const other = disk();
  other.append(1, [1]);
  other.log.reset(standIn({ index: 8, term: 3, state: { term: 3, vote: 5 } }));
  other.sync();
  expect(other.model).toMatchObject({ base: 8, last: 8, term: 3, vote: 5 });
});

test("a write from before a crash never becomes durable, and excuses only the entries that it replaces", () => {
  const { model, append, sync, reopen } = disk();
  append(1, [1, 1, 1]);
  sync();
  append(3, [2]);
  expect(reopen(1, [1])).toContain("entry 2 of term 1 is gone");
  append(2, [3]);
  sync();
  expect(model.last).toBe(1);
});

test("a change of members is told with the one before it, unless that was cut off", () => {
  const { append, reopen, onChanges, log, onSecondVote } = disk();
  reopen(5, [1, 1], ENTRY_KIND.configuration);
  append(6, [2, 2], ENTRY_KIND.configuration);
  for (const vote of [0, 1, 1]) log.save({ state: { term: 10, vote } });
  append(8, [2], ENTRY_KIND.configuration);
  expect([onChanges.mock.calls, onSecondVote.mock.calls]).toEqual([
    [
      [[6, 7], 5],
      [[8], 7],
    ],
    [],
  ]);
});

describe("messages", () => {
  function message(kind: number, flags: number, term: number, number = 0): Uint8Array {
    const bytes = Buffer.alloc(64);
    bytes.set([kind, flags]);
    for (const [at, value] of [
      [16, term],
      [kind % 2 === 0 ? 24 : 40, number],
    ] as const)
      bytes.writeUInt32LE(value, at);
    return bytes;
  }

  /** Each node is in term 2, has voted for node 1, and has five entries if it is among `holders`. */
  function judge(holders: readonly number[], members: readonly object[] = [], upMs = 999) {
    const status = { term: 2, role: "leader", commit: 0, members };
    const nodeOf = (id: number) => ({
      id,
      upMs,
      driver: { status, termAt: () => 2 },
      durability: { term: 2, vote: 1, base: 0, last: 5, holds: () => holders.includes(id) },
    });
    return {
      status,
      node: standIn<Parameters<MessageInvariants["changed"]>[0]>(nodeOf(1)),
      invariants: new MessageInvariants(standIn({ nodeOf, electionMs: 300, onCommit: () => {} })),
    };
  }

  test.each([
    ["a vote at the end of the silence", 2, message(2, 0, 2), 299, undefined],
    ["a vote within it", 2, message(2, 0, 2), 298, "promised silence"],
    ["a request for votes within it", 1, message(1, 0, 2), 0, undefined],
    ["a request without the node's own vote", 2, message(1, 0, 2), 999, "has a vote for 1"],
    ["a refused vote", 2, message(2, 2, 2), 0, undefined],
    ["a refused pre-vote with a later term", 2, message(2, 3, 3), 999, "tells of term 3"],
    ["a heartbeat's answer beyond the disk", 2, message(6, 0, 2, 6), 999, "acknowledges entry 6"],
    ["a refusal beyond the disk", 2, message(4, 2, 2, 6), 999, undefined],
  ])("%s", (_, from, bytes, upMs, words) => {
    expect(judge([], [], upMs).invariants.sent(from, 1, bytes)).toEqual(
      words && expect.stringContaining(words),
    );
  });

  const JOINT = [
    { id: 1, role: "voter", outgoing: true },
    { id: 2, role: "voter", leaving: true },
    { id: 3, role: "voter", leaving: true },
    { id: 4, role: "voter" },
    { id: 5, role: "learner" },
  ];

  test.each([
    [[1, 2, 4], true],
    [[1, 4], false],
    [[1, 2, 3, 5], false],
  ])("in a joint configuration, an entry on the disks %j may be committed: %s", (holders, isRight) => {
    const { status, invariants } = judge(holders, JOINT);
    invariants.sent(1, 2, message(5, 0, 2));
    status.commit = 5;
    expect(invariants.sent(1, 2, message(5, 0, 2, 1)) === undefined).toBe(isRight);
    expect([invariants.committed, invariants.committedBefore(2), invariants.committedBefore(3)]).toEqual([
      { index: 5, term: 2 },
      0,
      5,
    ]);
  });

  test("two changes of members at once are a violation only for a leader", () => {
    const { status, node, invariants } = judge([]);
    expect(invariants.changed(node, [3, 4], 0)).toContain("one change");
    status.role = "follower";
    expect(invariants.changed(node, [3, 4], 0)).toBeUndefined();
  });
});
