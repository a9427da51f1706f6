/** When the client of a fleet's token account asks the store, and what it tells its owner. */
import { expect, test, vi } from "vitest";
import { decodeQuota, encodeQuota } from "../../../../host/library/fleet-limit/quota.ts";
import { QuotaClient } from "../../../../host/library/fleet-limit/quota-client.ts";
import { openTestCore } from "../../../support/core.ts";
import { FakeClock } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

const core = openTestCore();
/** The account of a fleet that has just used its whole burst. */
const EMPTY = encodeQuota({ fleetUs: 0, arrivalUs: 1_000_000 });

/** The limit is ten tokens a second, and `burst` of them at once. */
function open({ batchMs = 100, burst = 10, stored = undefined as Uint8Array | undefined } = {}) {
  const clock = new FakeClock();
  clock.nowMs = 7000;
  const need = { wanted: 3, least: 1 };
  const kv = {
    get: vi.fn(async () => stored && { value: stored, modRevision: 4 }),
    put: vi.fn(async (_key: string, _value: Uint8Array, _options: object) => ({ done: true, revision: 5 })),
  };
  const owner = {
    wanted: () => need.wanted,
    least: () => need.least,
    isWaitedFor: () => true,
    forgetLeast: () => Object.assign(need, { least: 1 }),
    granted: vi.fn(() => Object.assign(need, { wanted: 0 })),
    answered: vi.fn(),
    unreachable: vi.fn(),
    reachable: vi.fn(),
  };
  const limits = { limit: 10, periodUs: 1e6, burst };
  const seams = { core, clock, random: { u32: () => 2 ** 31 } };
  const client = new QuotaClient(seams, { name: "n", key: "k", kv: standIn(kv), limits, batchMs }, owner);
  const ask = (ms = 0) => {
    client.soon();
    client.soon();
    return clock.pass(ms);
  };
  return { clock, client, kv, owner, need, ask };
}

test("tokens are taken by compare-and-set, and the next request needs no read", async () => {
  const { clock, kv, owner, need, ask } = open();
  await ask();
  expect([owner.granted.mock.calls, clock.waiting]).toEqual([[[3, { untilMs: 7100, least: 1 }]], []]);
  need.wanted = 1;
  await ask(20);
  expect(kv.put.mock.calls.map(([, value, options]) => [decodeQuota(value), options])).toEqual([
    [{ fleetUs: 0, arrivalUs: 300_000 }, { when: { revision: 0 } }],
    [{ fleetUs: 20_000, arrivalUs: 400_000 }, { when: { revision: 5 } }],
  ]);
  await ask(20);
  expect([kv.get, kv.put, owner.answered].map(({ mock }) => mock.calls.length)).toEqual([1, 2, 3]);
});

test.each([
  [{ batchMs: 100 }, 3, 20],
  [{ batchMs: 10 }, 3, 5],
  [{ batchMs: 1000, burst: 4 }, 2, 100],
  [{ batchMs: 100 }, 6, 20 + 25],
  [{ batchMs: 1000, burst: 4 }, 3, 100 + 50],
  [{ batchMs: 100, stored: EMPTY }, 1, 100 + 25],
])("with options %# and %i tokens wanted, the next request waits %i ms", async (options, wanted, waitMs) => {
  const { client, need, ask } = open(options);
  need.wanted = wanted;
  await ask();
  expect(client.waitMs()).toBe(waitMs);
});

test("an empty account is read again when a token is due, and a large request yields to small ones", async () => {
  const { clock, kv, owner, need, ask } = open({ stored: EMPTY });
  need.least = 2;
  await ask(124);
  expect([need.least, kv.get.mock.calls.length, kv.put.mock.calls.length]).toEqual([1, 1, 0]);
  await clock.pass(1);
  expect([kv.get.mock.calls.length, owner.granted.mock.calls]).toEqual([
    2,
    [[1, { untilMs: 7225, least: 1 }]],
  ]);
});

test("a member that is overtaken tries again at once, then after pauses, and four times in all", async () => {
  const { clock, kv, owner, need, ask } = open();
  kv.put.mockResolvedValue({ done: false, revision: 9 });
  owner.answered.mockImplementation(() => Object.assign(need, { wanted: 0 }));
  await ask();
  expect(kv.put).toHaveBeenCalledTimes(2);
  await clock.pass(100);
  expect([kv.get, kv.put, owner.granted].map(({ mock }) => mock.calls.length)).toEqual([4, 4, 0]);
});

test("an outage is reported once, the waits grow, and its end is reported too", async () => {
  const { clock, client, kv, owner, ask } = open();
  for (const _ of "12") kv.get.mockRejectedValueOnce(new Error("away"));
  await ask();
  const firstMs = client.waitMs();
  await clock.pass(firstMs);
  expect([firstMs > 0, client.waitMs() > firstMs, client.failure?.message]).toEqual([true, true, "away"]);
  await clock.pass(2000);
  expect([owner.unreachable, owner.reachable, owner.granted].map(({ mock }) => mock.calls.length)).toEqual([
    1, 1, 1,
  ]);
  expect(client.failure).toBeUndefined();
});

test.each([
  [100, 1000],
  [3000, 3000],
])("with batches of %i ms, a silent store counts as away after %i ms", async (batchMs, overdueMs) => {
  const { clock, client, kv, owner, ask } = open({ batchMs });
  kv.get.mockReturnValue(new Promise(() => undefined));
  await ask(overdueMs - 1);
  await ask();
  expect([client.failure, kv.get.mock.calls.length]).toEqual([undefined, 1]);
  await clock.pass(1);
  expect([client.failure, owner.answered.mock.calls.length]).toMatchObject([{ code: "TIMED_OUT" }, 1]);
});

test.each([
  [99, undefined],
  [100, "TIMED_OUT"],
])("a grant that takes %i ms of a batch of 100 ms fails with %s", async (tookMs, code) => {
  const { clock, client, kv, ask } = open();
  kv.put.mockImplementation(async () => {
    clock.nowMs += tookMs;
    return { done: true, revision: 5 };
  });
  await ask();
  expect(Object(client.failure).code).toBe(code);
});

test("a foreign value at the key is a failure, and a closed client asks no more", async () => {
  const { clock, client, kv, ask } = open({ stored: Uint8Array.of(1) });
  await ask();
  expect(client.failure).toMatchObject({ code: "FORMAT_VERSION" });
  client.close();
  expect(clock.waiting).toEqual([]);
  await ask(9000);
  expect(kv.get).toHaveBeenCalledOnce();
});
