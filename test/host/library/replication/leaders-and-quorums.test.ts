/** Replication with a leader and without one, on members in memory whose links the test cuts. */
import { expect, test, vi } from "vitest";
import { AntiEntropy } from "../../../../host/library/replication/anti-entropy.ts";
import { Calls, gather } from "../../../../host/library/replication/calls.ts";
import {
  type LeaderOptions,
  leaderFollowers,
} from "../../../../host/library/replication/leader-followers.ts";
import { leaderless, preferenceList, type Quorums } from "../../../../host/library/replication/leaderless.ts";
import { checkKey, jsonOf, type Parts } from "../../../../host/library/replication/replicated.ts";
import { Rows } from "../../../../host/library/replication/rows.ts";
import type { MergeOptions } from "../../../../host/library/replication/versioned-copy.ts";
import { settle } from "../../../support/manual-clock.ts";
import { outcomeOf, track } from "../../../support/outcome.ts";
import { codeOf, countingRandom, FakeClock, fakeStore, range, textOf } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

const REPAIR_MS = 100_000;
/** The members of a new group have found each other after this time. */
const BEGIN_MS = 200;

function network(count: number) {
  const clock = new FakeClock(1e6);
  const members = range(count, 1);
  const random = countingRandom();
  const away = new Set<number>();
  const listeners = new Map<number, (from: number, bytes: Uint8Array) => void>();
  const sent: { from: number; to: number; kind: string | undefined; bytes: Uint8Array }[] = [];
  const onError = vi.fn();
  const state = { knowsWhoIsAway: false };
  const parts = members.map((id) => {
    const transport = {
      onMessage: (listener: (from: number, bytes: Uint8Array) => void) => listeners.set(id, listener),
      isUp: (peer: number) => !state.knowsWhoIsAway || !away.has(peer),
      close: vi.fn(),
      send: (to: number, bytes: Uint8Array) => {
        sent.push({ from: id, to, kind: JSON.parse(textOf(bytes)).kind, bytes });
        if (!away.has(id) && !away.has(to)) queueMicrotask(() => listeners.get(to)?.(id, bytes));
      },
    };
    const times = { timeoutMs: 800, repairMs: REPAIR_MS };
    return standIn<Parts>({ id, members, clock, random, transport, store: fakeStore(), onError, ...times });
  }) as [Parts, Parts, ...Parts[]];
  /** Gives the outcome once every timeout has passed. */
  const done = async (promise: Promise<unknown>) => {
    const outcome = track(promise);
    await clock.pass(4000);
    return outcome();
  };
  const kinds = () => sent.splice(0).flatMap(({ kind }) => kind ?? []);
  return { clock, parts, away, sent, kinds, listeners, onError, state, done };
}

test("a request is sent eight times within its timeout, and an answer ends that", async () => {
  const { clock, parts, away, kinds } = network(2);
  const [one, two] = [new Calls(parts[0]), new Calls(parts[1])];
  two.serve({ kind: "from" }, (_, from) => from);
  away.add(2);
  const lost = track(one.ask(2, { kind: "from" }, null));
  await clock.pass(799);
  expect([lost(), kinds().length]).toEqual(["pending", 8]);
  await clock.pass(1);
  away.clear();
  expect([lost(), await one.ask(2, { kind: "from" }, null), clock.waiting]).toEqual([undefined, 1, []]);
  expect([await two.ask(2, { kind: "from" }, null), kinds()]).toEqual([2, ["from"]]);
});

test("a closed member ends its waits and rounds, and ignores messages as it does a stranger's", async () => {
  const { clock, parts, listeners, onError } = network(2);
  const calls = new Calls(parts[0]);
  const round = vi.fn(() => Promise.reject(new Error("The disk is full.")));
  calls.repeat(round);
  await clock.pass(2 * REPAIR_MS);
  listeners.get(1)?.(3, Uint8Array.of(0));
  const waiting = calls.ask(2, { kind: "x" }, null);
  expect([await outcomeOf(waiting), round.mock.calls.length, onError.mock.calls.length]).toEqual([
    "pending",
    2,
    2,
  ]);
  await Promise.all([calls.close(), calls.close()]);
  calls.repeat(round);
  calls.background(round());
  expect([await waiting, await calls.ask(2, { kind: "x" }, null), clock.waiting]).toEqual([
    undefined,
    undefined,
    [],
  ]);
  expect([codeOf(() => calls.checkOpen()), onError.mock.calls.length]).toEqual(["ARGUMENT", 2]);
  expect(parts[0].transport.close).toHaveBeenCalledOnce();
});

test.each([
  [0, []],
  [1, ["a"]],
  [2, ["a", "b"]],
  [3, "QUORUM_MISSED"],
])("gathering %i of two answers and a silence gives %j", async (needed, expected) => {
  const asked = ["a", undefined, "b"].map((answer) => Promise.resolve(answer));
  expect(await outcomeOf(gather(asked, needed, String))).toEqual(expected);
});

test("keys have 1 to 256 characters, and values are JSON of at most 16 KiB", () => {
  const keys = [0, 1, 256, 257].map((length) => codeOf(() => checkKey("k".repeat(length))));
  expect(keys).toEqual(["ARGUMENT", undefined, undefined, "ARGUMENT"]);
  const values = ["v".repeat(16_382), "v".repeat(16_383), Symbol(), () => 1, Promise.resolve()];
  const codes = values.map((value) => codeOf(() => jsonOf(value)));
  expect(codes).toEqual([undefined, "PAYLOAD_OVERSIZE", "ARGUMENT", "ARGUMENT", "ARGUMENT"]);
});

test("anti-entropy fetches only what differs, in batches, and equal members exchange one hash", async () => {
  const { parts, kinds, away, done } = network(2);
  const open = async (own: Parts) => {
    const rows = await Rows.open<string>(own.store, "r/");
    const take = vi.fn((key: string, row: string) => rows.change(key, () => row));
    return { rows, take, repair: new AntiEntropy(own, new Calls(own), { rows, take }) };
  };
  const [one, two] = [await open(parts[0]), await open(parts[1])];
  for (const key of range(40)) await two.rows.change(`${key}`, () => "v".repeat(5000));
  await one.rows.change("0", () => "v".repeat(5000));
  await one.repair.pull(2);
  expect([one.rows.keys().length, one.take.mock.calls.length]).toEqual([40, 39]);
  expect(kinds().join(" ")).toBe("compare compare compare compare leaves fetch fetch leaves fetch");
  await one.repair.pull(2);
  expect(kinds()).toEqual(["compare"]);
  away.add(2);
  expect(await done(one.repair.pull(2))).toBe("QUORUM_MISSED");
});

async function led(sync: LeaderOptions["sync"]) {
  const rig = network(3);
  const open = (id: number) => leaderFollowers<number>(rig.parts[id - 1] as Parts, { leader: 1, sync });
  const members = { one: await open(1), two: await open(2), three: await open(3) };
  await rig.clock.pass(BEGIN_MS);
  return { ...rig, open, ...members };
}

test.each([
  ["async", [2, 3], true],
  ["semi-sync", [3], true],
  ["semi-sync", [2, 3], false],
  ["sync", [], true],
  ["sync", [3], false],
] as const)(
  "with %s and the followers %j away, the leader writes and reads: %s",
  async (sync, ids, works) => {
    const { one, away, done } = await led(sync);
    for (const id of ids) away.add(id);
    const outcomes = [await done(one.set("k", 1)), await done(one.get("k"))];
    expect(outcomes).toEqual(works ? [undefined, 1] : ["QUORUM_MISSED", "QUORUM_MISSED"]);
  },
);

test("followers forward their orders, and concurrent updates all count", async () => {
  const { one, two, three, kinds } = await led("async");
  await Promise.all([one, two, three].map((member) => member.update("n", (n = 0) => n + 1)));
  await two.set("gone", 1);
  await three.delete("gone");
  await settle();
  kinds();
  expect([await two.get("n"), kinds(), three.peek("n"), two.keys()]).toEqual([3, ["order"], 3, ["n"]]);
  await one.close();
  const refused = [one.get("n"), one.promote(), two.get("")];
  expect(await Promise.all(refused.map(outcomeOf))).toEqual(["ARGUMENT", "ARGUMENT", "ARGUMENT"]);
});

test("a folder of 0.7.0, which has rows but no name, serves without asking the others", async () => {
  const { one, parts, away, open, done } = await led("async");
  await one.set("k", 1);
  await parts[0].store.swap("folder/own", await parts[0].store.get("folder/own"), undefined);
  away.add(1);
  expect(await done((await open(1)).get("k"))).toBe(1);
});

test("an order that arrives again is not done again, not even after a restart of the leader", async () => {
  const { one, two, sent, listeners, open } = await led("sync");
  await two.set("k", 1);
  const order = sent.find(({ kind }) => kind === "order")?.bytes ?? new Uint8Array();
  await one.set("k", 2);
  listeners.get(1)?.(2, order);
  await settle();
  const restarted = await open(1);
  listeners.get(1)?.(2, order);
  await settle();
  expect(await restarted.get("k")).toBe(2);
});

test.each([
  ["async", [1, 2], true],
  ["semi-sync", [1], true],
  ["semi-sync", [1, 2], false],
  ["sync", [1, 2], true],
] as const)("with %s and the members %j away, a promotion succeeds: %s", async (sync, ids, works) => {
  const { three, away, done } = await led(sync);
  for (const id of ids) away.add(id);
  expect(await done(three.promote())).toBe(works ? undefined : "QUORUM_MISSED");
  away.clear();
  expect([three.leader(), await done(three.set("k", 1))]).toEqual([3, works ? undefined : "QUORUM_MISSED"]);
});

test.each(["async", "semi-sync"] as const)("a new %s leader fetches what it has missed", async (sync) => {
  const { one, two, three, away, done } = await led(sync);
  away.add(3);
  await done(one.set("k", 1));
  away.delete(3);
  away.add(1);
  expect(await done(two.get("k"))).toBe("QUORUM_MISSED");
  await done(three.promote());
  expect([three.peek("k"), two.leader(), await done(two.get("k"))]).toEqual([1, 3, 1]);
});

test("a deposed leader acknowledges nothing, and its lone writes lose against the new epoch", async () => {
  const { clock, one, two, three, away, done } = await led("semi-sync");
  away.add(1);
  await done(two.promote());
  await done(two.set("k", 2));
  for (const value of [7, 8]) await done(one.set("k", value));
  away.clear();
  expect([await done(one.set("k", 9)), one.leader()]).toEqual(["QUORUM_MISSED", 2]);
  await clock.pass(REPAIR_MS);
  expect([one, two, three].map((member) => member.peek("k"))).toEqual([2, 2, 2]);
});

test("of two promotions at once, that of the higher id wins", async () => {
  const { one, two, three, done } = await led("semi-sync");
  const [lower, higher] = [track(two.promote()), done(three.promote())];
  expect([await higher, lower(), one.leader(), two.leader()]).toEqual([undefined, "QUORUM_MISSED", 3, 3]);
});

/** Opens five members, and returns them in the order in which they are responsible for the key "k". */
async function unled(quorums: Partial<Quorums> & MergeOptions<number> = {}) {
  const rig = network(5);
  const ids = preferenceList([1, 2, 3, 4, 5], "k");
  const all = await Promise.all(
    ids.map((id) =>
      leaderless<number>(rig.parts[id - 1] as Parts, { n: 3, r: 2, w: 2, sloppy: false, ...quorums }),
    ),
  );
  await rig.clock.pass(BEGIN_MS);
  const cut = (...ranks: number[]) => {
    rig.away.clear();
    for (const rank of ranks) rig.away.add(ids[rank] ?? 0);
  };
  const at = (rank: number) => all[rank] as (typeof all)[number];
  return { ...rig, at, cut, values: () => all.map((member) => member.peek("k") ?? "-").join("") };
}

test("a strict quorum writes to the key's homes, needs w of them, and a read repairs the others", async () => {
  const { at, cut, values, done } = await unled();
  cut(1, 2);
  expect([await done(at(0).set("k", 1)), values()]).toEqual(["QUORUM_MISSED", "-----"]);
  cut(2);
  expect([await done(at(0).set("k", 1)), values()]).toEqual([undefined, "11---"]);
  cut();
  expect([await done(at(4).get("k")), values()]).toEqual([1, "111--"]);
});

test.each([
  [{ r: 2, w: 2 }, 3],
  [{ r: 1, w: 2 }, 0],
])("with %j, a read of what only one home has sends %i stores beside its repair", async (quorums, stores) => {
  const { at, cut, kinds, done } = await unled({ ...quorums, merge: (values) => Math.max(...values) });
  const writing = at(0).update("k", () => {
    cut(1, 2);
    return 1;
  });
  expect(await done(writing)).toBe("QUORUM_MISSED");
  cut();
  kinds();
  expect(await done(at(4).get("k"))).toBe(1);
  expect(kinds().filter((kind) => kind === "store").length).toBe(2 + stores);
  await done(at(4).get("k"));
  await done(at(4).get("unknown"));
  expect(kinds()).not.toContain("store");
});

test.each([
  [true, 0],
  [false, 200],
])("stand-ins take a write for two homes (known to be away: %s) after %i ms", async (isKnown, waitMs) => {
  const { clock, at, cut, values, state } = await unled({ sloppy: true });
  state.knowsWhoIsAway = isKnown;
  cut(1, 2);
  const written = track(at(0).set("k", 1));
  if (waitMs > 0) await clock.pass(waitMs - 1);
  expect(written()).toBe("pending");
  await clock.pass(Math.min(waitMs, 1));
  expect([written(), values().slice(0, 4)]).toEqual([undefined, "1--1"]);
});

test("a stand-in keeps its hint until every home has it, and a writer keeps its own row", async () => {
  const { clock, at, cut, values, state, done } = await unled({ sloppy: true });
  state.knowsWhoIsAway = true;
  cut(1, 2);
  await done(at(4).set("k", 1));
  expect(values()).toBe("1--11");
  cut(0, 2);
  await clock.pass(REPAIR_MS);
  expect(values()).toBe("11-11");
  cut();
  await clock.pass(2 * REPAIR_MS);
  expect(values()).toBe("111-1");
});

test("a sloppy quorum asks no stand-in while the homes answer", async () => {
  const { at, values, done } = await unled({ sloppy: true });
  await done(at(0).set("k", 1));
  expect(values()).toBe("111--");
});
