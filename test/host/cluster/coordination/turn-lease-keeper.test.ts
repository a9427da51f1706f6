/** A waiter for a lock, and a leader's keeper of leases, each against a store that the test plays. */
import { expect, test, vi } from "vitest";
import type { Change } from "../../../../host/cluster/coordination/coordination.ts";
import { takeTurn } from "../../../../host/cluster/coordination/turn.ts";
import { encodeCommand } from "../../../../host/cluster/kv/command.ts";
import { CommandReader } from "../../../../host/cluster/kv/command-reader.ts";
import { KV_OPS } from "../../../../host/cluster/kv/result.ts";
import { LeaseKeeper } from "../../../../host/cluster/lease-keeper.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { settle } from "../../../support/manual-clock.ts";
import { track } from "../../../support/outcome.ts";
import { FakeClock, range } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

/** The waiter's key is "l/5". Each key has its number as its create revision, and a page has one key. */
async function waiting(revisions: number[], own: object = {}) {
  const clock = new FakeClock();
  const keys = new Set(revisions);
  const range = vi.fn(async ({ from }: { from: string }) => {
    const items = [...keys]
      .map((at) => ({ key: `l/${at}`, createRevision: at }))
      .filter(({ key }) => key >= from);
    return { items: items.slice(0, 1), more: items.length > 1 };
  });
  const kv = { range, put: async () => ({ done: true, revision: 5 }), ...own };
  const [stop, onBusy, control] = [vi.fn(), vi.fn(), new AbortController()];
  const listen = vi.fn((_prefix: string, _call: (change: Change) => void) => stop);
  const lease = { id: 5, isHeld: true, onLost: vi.fn((_call: () => void) => stop) };
  const parts = { kv, clock, feed: { listen }, backoff: (failures: number) => 100 * failures };
  const options = { prefix: "l/", lease, onBusy, signal: control.signal };
  const outcome = track(takeTurn(standIn(parts), standIn(options)).then(({ token }) => token));
  await settle();
  const tell = (change: Change) => {
    range.mockClear();
    listen.mock.lastCall?.[1](change);
    return settle();
  };
  const remove = (at: number) => keys.delete(at) && tell({ type: "delete", key: `l/${at}`, revision: 9 });
  return { clock, keys, range, lease, control, stop, onBusy, outcome, tell, remove };
}

test("a waiter reads again only when the key before its own goes, and has the turn when none is older", async () => {
  const { outcome, remove, range, onBusy, stop } = await waiting([2, 3, 4, 5, 6]);
  const seen = [];
  for (const at of [2, 4, 3]) {
    await remove(at);
    seen.push([range.mock.calls.length, outcome()]);
  }
  expect(seen).toEqual([
    [0, "pending"],
    [3, "pending"],
    [2, 5],
  ]);
  expect([onBusy.mock.calls.length, stop.mock.calls.length]).toEqual([1, 2]);
});

test.each([
  ["missed changes", 5],
  ["its own key's end", "TIMED_OUT"],
  ["the loss of its lease", "TIMED_OUT"],
  ["an abort", "Enough."],
])("after %s, a wait ends with %s", async (what, expected) => {
  const { outcome, keys, tell, lease, control } = await waiting([4, 5]);
  keys.delete(what === "missed changes" ? 4 : 5);
  if (what === "an abort") control.abort(new Error("Enough."));
  else if (what === "the loss of its lease")
    Object.assign(lease, { isHeld: false }).onLost.mock.lastCall?.[0]();
  else await tell({ type: "missed" });
  await settle();
  expect(outcome()).toBe(expected);
});

test.each([
  ["TIMED_OUT", ["pending", 5]],
  ["KV_REFUSED", ["KV_REFUSED", "KV_REFUSED"]],
] as const)(
  "a put that fails twice with %s gives %j, with the token of the try that worked",
  async (code, expected) => {
    const put = vi.fn(async () => ({ done: false, revision: 8, previousRevision: 5 }));
    for (const _ of "12") put.mockRejectedValueOnce(new TardigradeError(code, ""));
    const { clock, outcome, onBusy } = await waiting([5], { put });
    await clock.pass(299);
    const before = outcome();
    await clock.pass(1);
    expect([before, outcome(), onBusy.mock.calls]).toEqual([...expected, []]);
  },
);

test.each([1, 2])("with a store that counts %i keys in the put, only a crowd needs a read", async (count) => {
  const { range } = await waiting([5], { putAndCount: async () => ({ done: true, revision: 5, count }) });
  expect(range).toHaveBeenCalledTimes(count - 1);
});

function keeping(leases: number, ttlMs: number) {
  const clock = new FakeClock();
  clock.nowMs = 70_000;
  const driver = {
    isLeader: true,
    hasSoleProposer: true,
    propose: vi.fn(),
    read: vi.fn(async () => undefined),
  };
  const machine = { timeMs: 500, meta: { leases }, lease: (id: number) => ({ id, ttlMs, isWaiting: true }) };
  const keeper = new LeaseKeeper(standIn({ driver, machine, clock }));
  const listener = { applied: vi.fn(), failed: vi.fn() };
  const renew = (lease = 1) => keeper.takes(encodeCommand({ op: "lease-keep-alive", lease }), listener);
  for (const lease of range(leases, 1)) renew(lease);
  /** Looks after so long, and returns what the keeper has proposed, which then fails. */
  const look = (ms: number) => {
    clock.nowMs += ms;
    keeper.look();
    keeper.look();
    return driver.propose.mock.calls.splice(0).map(([bytes, { failed }]) => {
      const command = new CommandReader();
      command.read(bytes);
      failed();
      return command.op === KV_OPS.tick ? `tick ${command.number}` : `revoke ${command.lease}`;
    });
  };
  return { driver, machine, keeper, listener, renew, look };
}

test.each([
  [2000, 1000],
  [60_000, 5000],
])(
  "a lease of %i ms brings ticks after %i ms of silence, and is revoked after its whole time",
  (ttlMs, lateMs) => {
    const { look, machine } = keeping(1, ttlMs);
    const restMs = ttlMs - lateMs;
    expect([look(lateMs - 1), look(1), look(restMs - 1), look(1)]).toEqual([
      [],
      ["tick 500"],
      [`tick ${499 + restMs}`],
      ["revoke 1", `tick ${500 + restMs}`],
    ]);
    machine.timeMs = 99_000;
    expect([look(0)[1], look(7)[1], keeping(70, ttlMs).look(ttlMs).length]).toEqual([
      "tick 99000",
      "tick 99007",
      65,
    ]);
  },
);

test("a renewal is confirmed by a patient read, written if that fails, and refused at the term's end", async () => {
  const { driver, keeper, listener, renew, look } = keeping(1, 1600);
  driver.read.mockRejectedValueOnce(new Error());
  expect([renew(), renew()]).toEqual([true, true]);
  await settle();
  expect([driver.read.mock.lastCall, driver.propose.mock.calls.splice(0).length]).toEqual([[100], 1]);
  renew();
  keeper.close();
  await settle();
  expect(listener.applied.mock.calls.map(([results, slot]) => results.at(slot))).toMatchObject([
    { code: "OK", more: false },
  ]);
  expect([listener.failed.mock.calls, look(9000)]).toMatchObject([[[{ code: "RAFT_NOT_LEADER" }]], []]);
});
