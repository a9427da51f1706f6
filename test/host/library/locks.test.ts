/** The one interface of locks, over a server that the test plays. */
import { expect, test, vi } from "vitest";
import type { LockOptions } from "../../../host/cluster/coordination/coordination.ts";
import { Locks } from "../../../host/library/locks/locks.ts";
import { outcomeOf } from "../../support/outcome.ts";
import { standIn } from "../../support/stand-in.ts";

/** The lock "busy" is always somebody else's. */
function open() {
  const granted = { token: 7, isHeld: true, onLost: vi.fn(), close: vi.fn(async () => undefined) };
  const lock = async (name: string, { signal, onBusy }: LockOptions) => {
    if (name === "busy") onBusy?.();
    signal?.throwIfAborted();
    return granted;
  };
  const close = vi.fn();
  return { granted, close, locks: new Locks(standIn({ lock, close })) };
}

test.each<[string, object, unknown]>([
  ["n".repeat(128), {}, 7],
  ["n".repeat(129), {}, "ARGUMENT"],
  ["", {}, "ARGUMENT"],
  ["\ud800", {}, "ARGUMENT"],
  ["n", { ttl: 1 }, "ARGUMENT"],
  ["busy", {}, undefined],
  ["busy", { signal: AbortSignal.abort(new Error("Enough.")) }, "Enough."],
])("try %# gives a token, nothing for a busy lock, or an error", async (name, options, expected) => {
  const trying = open().locks.tryAcquire(name, options);
  expect(await outcomeOf(trying.then((held) => held?.token))).toBe(expected);
});

test.each([
  [true, "result"],
  [false, "LOCK_LOST"],
])(
  "work under a lock that is still held (%s) gives %s, and the lock is released",
  async (isHeld, expected) => {
    const { locks, granted } = open();
    const working = locks.using("n", () => Object.assign(granted, { isHeld }) && "result");
    expect([await outcomeOf(working), granted.close.mock.calls.length]).toEqual([expected, 1]);
  },
);

test("a lock's signal aborts when it is lost or the client closes, but not after its release", async () => {
  const { locks, granted, close } = open();
  const all = [await locks.acquire("lost"), await locks.acquire("released"), await locks.acquire("held")];
  const codes = () => all.map(({ signal }) => signal.reason?.code);
  granted.onLost.mock.calls[0]?.[0]();
  await all[1]?.release();
  expect(codes()).toEqual(["LOCK_LOST", undefined, undefined]);
  await locks.close();
  expect([codes(), close.mock.calls.length]).toEqual([["LOCK_LOST", undefined, "LOCK_LOST"], 1]);
});
