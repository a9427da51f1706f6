/** The driver around a protocol that the test plays, and the journal of the protocols that vote by slot. */
import { expect, test, vi } from "vitest";
import { ConsensusDriver } from "../../../host/cluster/driver/driver.ts";
import { Journal } from "../../../host/cluster/driver/journal.ts";
import { encodeRun } from "../../../host/cluster/raft-log/entry.ts";
import { settle } from "../../support/manual-clock.ts";
import { track } from "../../support/outcome.ts";
import { RecordingMeter } from "../../support/quiet.ts";
import { codeOf, countingRandom, FakeClock } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const KINDS = ["other", "answer", "campaign"];
const runOf = (term: number, kind = 1) => encodeRun([{ term, kind, flags: 0, payload: new Uint8Array(8) }]);
const listening = () => vi.fn((_listener: (...values: unknown[]) => void) => vi.fn());
const listenerOf = () => ({ applied: vi.fn(), failed: vi.fn() });
const codesOf = ({ failed }: ReturnType<typeof listenerOf>) => failed.mock.calls.map(([{ code }]) => code);

/** The node has the id 1, a heartbeat of 90 ms and an election time of 1,000 ms. */
async function open(role: "leader" | "follower", heartbeatDueMs?: number) {
  const clock = new FakeClock();
  clock.nowMs = 10_000;
  const node = {
    role,
    heartbeatDueMs,
    leader: role === "leader" ? 1 : 2,
    term: 5,
    first: 1,
    last: 0,
    applied: 0,
    applicable: 0,
    fill: 0,
    snapshotDue: 0,
    members: [1, 2, 3].map((id) => ({ id, role: "voter" })),
    termAt: () => 5,
    propose: () => Object.assign(node, { last: node.last + 1 }),
    entries: vi.fn(() => ({ run: runOf(5) })),
    takeReads: vi.fn((): object[] => []),
    takeMessages: vi.fn(),
    setApplied: vi.fn(),
    tick: vi.fn(),
    flush: vi.fn(),
    step: vi.fn(),
    read: vi.fn(),
    change: vi.fn(),
    transfer: vi.fn(),
    [Symbol.dispose]: vi.fn(),
  };
  const consensus = {
    node,
    takesProposals: role === "leader",
    proposalEpoch: 0,
    isIdle: true,
    kindOf: ([kind = 0]: Uint8Array) => KINDS[kind],
    begin: vi.fn(),
    feed: vi.fn(),
    durable: vi.fn(),
  };
  const machine = {
    appliedIndex: 0,
    apply: vi.fn(async () => {
      machine.appliedIndex += 1;
      return "results";
    }),
  };
  const log = { state: "ok", releaseRecovered: vi.fn(), onDurable: listening(), onFatal: listening() };
  const transport = { onMessage: listening(), send: vi.fn() };
  const meter = new RecordingMeter();
  const parts = { id: 1, clock, log, machine, transport, meter, random: countingRandom() };
  const driver = new ConsensusDriver<string>(
    standIn({ ...parts, protocol: () => consensus, raft: { heartbeatMs: 90 } }),
  );
  await settle();
  node.flush.mockClear();
  const hear = (kind: string, from = 2) => {
    transport.onMessage.mock.lastCall?.[0](from, Uint8Array.of(KINDS.indexOf(kind)));
    return settle();
  };
  const become = (state: Partial<typeof node>) => {
    Object.assign(node, state);
    driver.wake();
    return settle();
  };
  return { ...parts, node, consensus, driver, hear, become, flushes: () => node.flush.mock.calls.length };
}

test("proposals of one turn leave together, and wait while the disk works, for a millisecond at most", async () => {
  const { clock, driver, consensus, log, flushes } = await open("leader");
  const seen = [];
  const propose = () => driver.propose(Uint8Array.of(1), listenerOf());
  const steps = [
    () => [propose(), propose()],
    () => [Object.assign(consensus, { isIdle: false }), propose()],
    () => log.onDurable.mock.lastCall?.[0](7),
    () => clock.pass(1),
    propose,
    () => clock.pass(1),
  ];
  for (const step of steps) {
    await step();
    await settle();
    seen.push(flushes());
  }
  expect([seen, consensus.durable.mock.calls, driver.status.pending]).toEqual([[1, 1, 2, 2, 2, 3], [[7]], 4]);
});

test.each([
  ["leader", "answer", false, [0, 1]],
  ["leader", "answer", true, [0, 0]],
  ["leader", "other", false, [1, 1]],
  ["follower", "answer", false, [1, 1]],
] as const)(
  "a %s that hears an %s (peers learn alone: %s) has sent %j times at once and after 1 ms",
  async (...row) => {
    const [role, kind, peersLearnAlone, expected] = row;
    const { clock, consensus, hear, flushes } = await open(role);
    Object.assign(consensus, { peersLearnAlone });
    await hear(kind);
    const atOnce = flushes();
    await clock.pass(1);
    expect([atOnce, flushes()]).toEqual(expected);
  },
);

test("a proposal gets its result, or fails if another term's entry or a new epoch has taken its place", async () => {
  const { driver, node, consensus, become } = await open("leader");
  const [kept, replaced, unknown] = [listenerOf(), listenerOf(), listenerOf()];
  const onMembers = vi.fn();
  driver.onMembers(onMembers);
  for (const listener of [kept, replaced, unknown]) driver.propose(Uint8Array.of(1), listener);
  node.entries.mockReturnValueOnce({ run: runOf(5) }).mockReturnValueOnce({ run: runOf(6, 2) });
  await become({ applicable: 2 });
  consensus.proposalEpoch = 1;
  await become({});
  expect([kept.applied.mock.calls, node.setApplied.mock.calls]).toEqual([[["results", 0, 1]], [[1], [2]]]);
  expect([kept, replaced, unknown].map(codesOf)).toEqual([[], ["RAFT_NOT_LEADER"], ["RAFT_OUTCOME_UNKNOWN"]]);
  expect([onMembers.mock.calls, driver.status.pending]).toEqual([[[node.members]], 0]);
});

test("listeners hear of each new leader, and of each term that this node begins and ends", async () => {
  const { driver, meter, become } = await open("follower");
  const [onLeading, onLeader] = [vi.fn(), vi.fn()];
  driver.onLeading(onLeading);
  driver.onLeader(onLeader);
  await become({ role: "leader", leader: 1 });
  await become({});
  await become({ term: 6 });
  await become({ role: "follower", leader: 3 });
  expect(onLeading.mock.calls.join(" ")).toBe("true,5 false,5 true,6 false,6");
  expect([onLeader.mock.calls.length, meter.counts.get("tardigrade_raft_elections_won_total")]).toEqual([
    2, 2,
  ]);
});

test.each([
  ["follower", undefined, [30, 0]],
  ["follower", 0, [30, 180]],
  ["leader", 10_100, [71, 41]],
  ["leader", 10_030, [91, 61]],
] as const)(
  "a %s whose heartbeat is due at %s sleeps %j ms after a tick, and after a message 30 ms later",
  async (role, dueMs, expected) => {
    const { clock, hear } = await open(role, dueMs);
    await clock.pass(30);
    const [afterTick] = clock.waiting;
    clock.nowMs += 30;
    await hear("other");
    expect([afterTick, ...clock.waiting]).toEqual(expected);
  },
);

test("a follower begins to rest even if its own alarm has just rung, and each rests for its own time", async () => {
  const { clock, random, hear } = await open("follower", 0);
  await clock.pass(31);
  Object.assign(random, { u32: () => 2 ** 31 });
  await hear("other");
  expect(clock.waiting).toEqual([195]);
});

test("a read is asked at once, a patient one with the next tick, and both again until an election time is over", async () => {
  const { clock, driver, node, become } = await open("follower");
  const patient = track(driver.read(90));
  await become({});
  expect(node.read).not.toHaveBeenCalled();
  const hasty = track(driver.read(89));
  await settle();
  node.takeReads.mockReturnValueOnce([{ context: node.read.mock.lastCall?.[0], index: 0 }]);
  await become({});
  expect([patient(), hasty()]).toEqual([undefined, undefined]);
  const unanswered = track(driver.read());
  await clock.pass(1000);
  expect([unanswered(), node.read.mock.calls.length]).toEqual(["pending", 5]);
  await clock.pass(100);
  expect(unanswered()).toBe("RAFT_NO_LEADER");
});

test("a node with a full disk neither campaigns nor, if it leads, keeps the leadership", async () => {
  const [follower, leader] = [await open("follower"), await open("leader")];
  for (const { log, clock, hear } of [follower, leader]) {
    await hear("campaign");
    log.state = "full";
    await hear("campaign");
    await clock.pass(2040);
  }
  expect(
    [follower.node.tick, follower.node.step, follower.node.transfer].map(({ mock }) => mock.calls.length),
  ).toEqual([0, 1, 0]);
  expect([leader.node.tick.mock.calls.length, leader.node.transfer.mock.calls]).toEqual([68, [[2], [3]]]);
});

test("a failing state store is tried again each second, and its third failure costs the leadership", async () => {
  const { clock, machine, meter, node, become } = await open("leader");
  for (const _ of "123") machine.apply.mockRejectedValueOnce(new Error("The disk fails."));
  await become({ applicable: 1 });
  await clock.pass(1999);
  expect([machine.apply.mock.calls.length, node.transfer.mock.calls]).toEqual([2, []]);
  await clock.pass(3001);
  expect([machine.appliedIndex, node.transfer.mock.calls]).toEqual([1, [[2]]]);
  expect(meter.counts.get("tardigrade_raft_state_failures_total apply")).toBe(3);
});

const codesAt = (driver: ConsensusDriver<string>) =>
  [
    () => driver.propose(Uint8Array.of(1), listenerOf()),
    () => driver.change([]),
    () => driver.transfer(2),
  ].map(codeOf);

test("only a leader takes commands and changes, and sends them on at once", async () => {
  expect(new Set(codesAt((await open("follower")).driver))).toEqual(new Set(["RAFT_NOT_LEADER"]));
  const { driver, node, flushes } = await open("leader");
  for (const call of [() => driver.change([]), () => driver.transfer(2)]) {
    call();
    await settle();
  }
  expect([node.change.mock.calls, node.transfer.mock.calls, flushes()]).toEqual([[[[]]], [[2]], 2]);
});

test.each(["stop", "log", "round"])(
  "a driver that ends by its %s fails what waits, and does nothing more",
  async (how) => {
    const { clock, driver, node, log, transport, hear, become } = await open("leader");
    const [listener, onFatal, error] = [listenerOf(), vi.fn(), new Error("Broken.")];
    driver.onFatal(onFatal);
    driver.propose(Uint8Array.of(1), listener);
    const read = track(driver.read());
    await settle();
    await hear("answer");
    if (how === "log") log.onFatal.mock.lastCall?.[0](error);
    node.flush.mockImplementation(() => {
      throw error;
    });
    if (how === "round") await become({});
    await driver.stop();
    driver.fail(error);
    await hear("other");
    expect([codesOf(listener), read(), clock.waiting, driver.isLeader]).toEqual([
      ["RAFT_STOPPED"],
      "RAFT_STOPPED",
      [],
      false,
    ]);
    expect(onFatal.mock.calls).toEqual(how === "stop" ? [] : [[error]]);
    expect(new Set([...codesAt(driver), codeOf(() => driver.read())])).toEqual(new Set(["RAFT_STOPPED"]));
    const ends = [node.step, node[Symbol.dispose], transport.onMessage.mock.results[0]?.value];
    expect(ends.map(({ mock }) => mock.calls.length)).toEqual([1, 1, 1]);
  },
);

function journalled() {
  let token = 0;
  const log = {
    recovered: { lastIndex: 4, entries: runOf(2) },
    pendingBytes: 0,
    compact: vi.fn(),
    save: vi.fn(() => ++token),
  };
  const writer = {
    term: 3,
    last: 10,
    written: 0,
    takeJournal: vi.fn(() => new Uint8Array()),
    saved: vi.fn(),
  };
  const journal = new Journal(standIn(log), writer);
  const write = (last: number) => {
    Object.assign(writer, { last, written: writer.written + 1 });
    writer.takeJournal.mockReturnValueOnce(new Uint8Array(8));
  };
  return { log, writer, journal, write };
}

test("a journal gives the log each chunk once, waits at 8 MiB, and reports what is durable", () => {
  const { log, writer, journal, write } = journalled();
  write(11);
  for (const pendingBytes of [2 ** 23, 2 ** 23 - 1, 0]) {
    log.pendingBytes = pendingBytes;
    journal.feed();
    expect(log.save).toHaveBeenCalledTimes(pendingBytes === 2 ** 23 ? 0 : 2);
  }
  const state = { term: 3, vote: 0 };
  expect(log.save.mock.calls).toEqual([[{ state, entries: { firstIndex: 5, run: runOf(3) } }], [{ state }]]);
  journal.durable(1);
  expect(journal.isIdle).toBe(false);
  journal.durable(2);
  expect([journal.isIdle, writer.saved.mock.calls]).toEqual([true, [[1]]]);
});

test.each([
  [9, []],
  [10, [[4, 2]]],
  [20, [[5, 3]]],
  [99, [[6, 3]]],
])("a snapshot up to slot %i cuts the journal's log at %j, and keeps its own record", (slot, cuts) => {
  const { log, journal, write } = journalled();
  for (const last of [20, 30]) {
    write(last);
    journal.feed();
  }
  write(30);
  journal.rebased(slot);
  expect(log.compact.mock.calls.map(([{ index, term }]) => [index, term])).toEqual(cuts);
});
