/** The parts of Raft's driver by themselves: fitness, reads, compaction and the exchange of snapshots. */
import { expect, test, vi } from "vitest";
import { putU32, putU53 } from "../../../host/cluster/bytes.ts";
import { Compaction } from "../../../host/cluster/driver/compaction.ts";
import { Fitness } from "../../../host/cluster/driver/fitness.ts";
import { ReadQueue } from "../../../host/cluster/driver/reads.ts";
import { SnapshotExchange } from "../../../host/cluster/driver/snapshot-exchange.ts";
import { IncomingSnapshot, type OutgoingSnapshot } from "../../../host/cluster/driver/snapshots.ts";
import { settle } from "../../support/manual-clock.ts";
import { countingRandom, FakeClock, fake, hex } from "../../support/small-fakes.ts";

test("a node is unfit after three failures in a row, and asks the other voters in turn", () => {
  const fitness = new Fitness({ id: 2, log: { state: "ok" }, electionMs: 100 });
  expect(["a", "b", "a", "a"].map((operation) => fitness.failed(operation) ?? fitness.isFit)).toEqual([
    true,
    true,
    true,
    false,
  ]);
  fitness.succeeded("a");
  expect([fitness.isFit, new Fitness({ id: 2, log: { state: "full" }, electionMs: 1 }).isFit]).toEqual([
    true,
    false,
  ]);
  const members = [{ id: 5 }, { id: 1 }, { id: 2 }, { id: 3, role: "learner" }, { id: 4, leaving: true }].map(
    (one) => ({ role: "voter", ...one }),
  );
  const asked = [0, 199, 200, 400].map((nowMs) => {
    const id = fitness.successor(members as never, nowMs);
    if (id) fitness.asked(id, nowMs);
    return id;
  });
  expect(asked).toEqual([1, undefined, 5, 1]);
});

function openReads() {
  const [reads, heard, contexts] = [new ReadQueue(countingRandom()), [] as string[], [] as number[]];
  const add = (name: string, nowMs = 0, isPatient = false) =>
    void reads.add(nowMs, isPatient).then(
      () => heard.push(name),
      ({ code }) => heard.push(`${name} ${code}`),
    );
  const ask = (nowMs = 0) => reads.ask(nowMs, (context) => contexts.push(context)) ?? contexts.length;
  return { reads, contexts, add, ask, ended: () => settle().then(() => heard.splice(0)) };
}

test("reads share a question, one is out at a time, and each waits until its index is applied", async () => {
  const { reads, contexts, add, ask, ended } = openReads();
  add("a", 0, true);
  expect(ask()).toBe(0);
  add("b");
  reads.ask(0, () => expect.fail("There is no leader."));
  ask();
  add("c");
  reads.answered(7, 1);
  expect([ask(), contexts]).toEqual([1, [2 ** 32 + 3]]);
  reads.answered(contexts[0] ?? 0, 5);
  ask();
  reads.answered(contexts[1] ?? 0, 6);
  for (const [index, wanted] of [
    [4, []],
    [5, ["a", "b"]],
  ] as const)
    expect(reads.applied(index) ?? (await ended())).toEqual(wanted);
  add("d", 0, true);
  expect(ask()).toBe(2);
  reads.expire(0, 0);
  ask();
  add("e");
  reads.stop();
  expect([contexts.length, await ended()]).toEqual([
    3,
    ["e RAFT_STOPPED", "d RAFT_STOPPED", "c RAFT_STOPPED"],
  ]);
});

test("a read that is not answered is asked again, and given up by its first time", async () => {
  const { reads, add, ask, ended } = openReads();
  add("a", 10);
  add("b", 15);
  ask(20);
  add("c", 30);
  reads.expire(10, 20);
  expect(ask(40)).toBe(1);
  reads.expire(10, 21);
  expect([ask(40), await ended()]).toEqual([2, []]);
  reads.expire(11, 41);
  expect(await ended()).toEqual(["a RAFT_NO_LEADER", "b RAFT_NO_LEADER", "c RAFT_NO_LEADER"]);
});

test.each([
  [0.49, 30, undefined, []],
  [0.5, 30, undefined, [25]],
  [0.5, 11, undefined, [11]],
  [0.5, 10, undefined, []],
  [0.84, 30, 15, [15]],
  [0.85, 30, 15, [25]],
])(
  "the entries 11 to 30, which fill %d and are applied up to %i, with a snapshot at %s, are cut at %j",
  async (fill, applied, sending, cuts) => {
    const [compact, flush] = [vi.fn(), vi.fn(async () => true)];
    const compaction = new Compaction(
      fake({
        consensus: { compact, node: { first: 11, last: 30, fill, applied } },
        flush,
        lookMs: 100,
        sendingIndex: () => sending,
      }),
    );
    for (const nowMs of [0, 99, 100]) {
      compaction.tick(nowMs);
      if (nowMs === 0) compaction.whenFull();
      await settle();
    }
    flush.mockResolvedValue(false);
    compaction.whenFull();
    await settle();
    expect(compact.mock.calls.flat()).toEqual([...cuts, ...cuts]);
  },
);

/** Returns a chunk of two bytes, of a snapshot with one member. */
function chunk(offset: number, { index = 9, term = 2, total = 4 } = {}): Uint8Array {
  const message = new Uint8Array(82).fill(offset, 80);
  for (const [at, value] of [index, term, total, offset].entries()) putU53(message, 24 + 8 * at, value);
  putU32(message, 64, 1);
  return message;
}

test("a snapshot is complete when its chunks have come in order", () => {
  const incoming = new IncomingSnapshot(4);
  const held = [
    chunk(0, { total: 5 }),
    chunk(0),
    chunk(0),
    chunk(3),
    chunk(2, { term: 3 }),
    chunk(0),
    chunk(2, { index: 8 }),
    chunk(0),
  ].map((one) => incoming.take(one)?.held);
  expect([held, incoming.isWhole, incoming.take(chunk(2)), incoming.isWhole]).toEqual([
    [undefined, 2, 2, 2, 0, 2, 0, 2],
    false,
    { index: 9, held: 4 },
    true,
  ]);
  expect([incoming.release(), incoming.isWhole]).toEqual([
    {
      mark: { index: 9, term: 2, configuration: chunk(0).slice(64, 80) },
      chunks: [hex("0000"), hex("0202")],
    },
    false,
  ]);
});

function openExchange(
  given: { commit?: number; appliedIndex?: number; restore?: (node: { commit: number }) => void } = {},
) {
  const said: string[] = [];
  const say = (what: string) => (detail?: unknown) =>
    void said.push(`${what} ${typeof detail === "number" ? detail : ""}`.trim());
  const sendSnapshot = vi.fn((_: number, __: unknown) => {});
  const node = {
    commit: given.commit ?? 0,
    first: 6,
    snapshotDue: 2,
    membersAt: () => [],
    sendSnapshot,
    snapshotTaken: say("taken"),
    snapshotRefused: say("refused"),
    setApplied: say("applied"),
  };
  const exchange = new SnapshotExchange(
    fake({
      consensus: { node, install: say("install") },
      options: { clock: new FakeClock(), snapshotBytesMax: 4 },
      electionMs: 10,
      isStopped: () => false,
      retried: (_, work) => work() as never,
      machine: {
        appliedIndex: given.appliedIndex ?? 5,
        flush: async () => say("flush")(),
        restore: async () => given.restore?.(node),
        snapshot: () => [new Uint8Array(65_536), hex("010203")].values() as never,
      },
    }),
  );
  return { exchange, node, said, sendSnapshot };
}

test("a snapshot is made when a peer needs one, sent eight chunks a round, and dropped after ten elections", async () => {
  const { exchange, node, sendSnapshot } = openExchange();
  exchange.send(0);
  expect(exchange.isWanted).toBe(true);
  await exchange.make();
  exchange.send(50);
  const outgoing = sendSnapshot.mock.lastCall?.[1] as OutgoingSnapshot;
  expect([
    exchange.isWanted,
    sendSnapshot.mock.calls.length,
    outgoing.bytes,
    outgoing.read(65_537, 1),
    outgoing.read(2 ** 17, 1),
  ]).toEqual([false, 8, 65_539, hex("02"), hex("")]);
  node.first = 7;
  exchange.send(99);
  expect([
    exchange.isWanted,
    ...[150, 151].map((nowMs) => exchange.expire(nowMs) ?? exchange.sendingIndex),
  ]).toEqual([true, 5, undefined]);
});

test.each<[Parameters<typeof openExchange>[0], boolean, string[]]>([
  [{}, true, ["flush", "install"]],
  [{ commit: 9 }, false, []],
  [{ appliedIndex: 9 }, false, []],
  [{ restore: () => expect.fail("Broken.") }, false, ["refused"]],
  [{ restore: (node) => Object.assign(node, { commit: 9 }) }, true, ["flush", "applied 9"]],
])(
  "a leader's snapshot in row %# is installed unless the log has come that far",
  async (given, isInstalled, steps) => {
    const { exchange, said } = openExchange(given);
    for (const message of [chunk(0, { total: 5 }), chunk(0, { total: 2 })]) exchange.take(message);
    expect([exchange.hasCome, await exchange.install(), said]).toEqual([
      true,
      isInstalled,
      ["refused", "taken 9", ...steps],
    ]);
  },
);
