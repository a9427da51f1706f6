/** The checksums of a state database, the sizes of a log's segments, and those who wait for the log. */
import { expect, test, vi } from "vitest";
import { DiskSpaceWaiter } from "../../../host/store/disk-space-waiter.ts";
import { OffsetWaiters } from "../../../host/store/log-listeners.ts";
import { SegmentSizes } from "../../../host/store/segment-sizes.ts";
import { StateSums } from "../../../host/store/state-sums.ts";
import { settle } from "../../support/manual-clock.ts";
import { bytesOf, FakeClock, hexOf, range } from "../../support/small-fakes.ts";

const [KEY, OLD, NEW] = [bytesOf("key"), bytesOf("old"), bytesOf("new")];

test("the sums are zero once each entry is taken out again, also after they were stored", () => {
  const sums = new StateSums();
  sums.change(KEY, undefined, OLD);
  const copy = sums.copy();
  sums.change(KEY, OLD, NEW);
  const bytes = sums.encode(2);
  const stored = StateSums.decode(bytes);
  expect([bytes.length, hexOf(bytes.subarray(512, 520)), stored?.commit, stored?.sums.isZero]).toEqual([
    524,
    "0000000000000040",
    2,
    false,
  ]);
  stored?.sums.change(KEY, NEW, undefined);
  copy.change(KEY, OLD, undefined);
  expect([
    stored?.sums.isZero,
    copy.isZero,
    StateSums.decode(bytes.with(519, 0)),
    StateSums.decode(bytes.subarray(1)),
  ]).toEqual([true, true, undefined, undefined]);
});

test("what remains names the one key that has changed, or that was never written", () => {
  const sums = new StateSums();
  sums.change(KEY, NEW, undefined);
  expect([sums.verdictOn(KEY, NEW), sums.verdictOn(KEY)]).toEqual(["foreign", "changed"]);
  sums.change(KEY, undefined, OLD);
  const others = range(640).map((at) => sums.verdictOn(bytesOf(`${at}`)));
  expect([sums.verdictOn(KEY, NEW), new Set(others)]).toEqual(["changed", new Set(["intact", "unknown"])]);
  sums.clear(KEY);
  expect(sums.isZero).toBe(true);
});

test.each([
  [0, 1600],
  [100, 1600],
  [101, 3200],
  [201, 4800],
])("after %i bytes of introductions, the next segment has %i bytes", (bytes, size) => {
  const [sizes, segment] = [new SegmentSizes(1600, 5000), { base: 1600, bytes: 1600 }];
  sizes.introduced(0, 999);
  for (const part of [bytes - 1, 1]) sizes.introduced(1600, part);
  expect([sizes.after({ base: 0, bytes: 1600 }), sizes.after(segment)]).toEqual([1600, size]);
  sizes.introduced(1600, 999);
  expect(sizes.after(segment)).toBe(size);
  sizes.opened(3200);
  expect(sizes.after(segment)).toBe(4800);
});

test("a restart does not make the next segment smaller", () => {
  const sizes = new SegmentSizes(1600, 5000, 0);
  expect([sizes.after({ base: 0, bytes: 3200 }), sizes.after({ base: 3200, bytes: 3200 })]).toEqual([
    3200, 1600,
  ]);
});

test("waiters are resolved in the order of their offsets, and the rest can be rejected", async () => {
  const [waiters, heard] = [new OffsetWaiters(), [] as string[]];
  for (const name of ["5", "1a", "9", "1b", "3"])
    waiters.wait(Number(name[0])).then(
      () => heard.push(name),
      () => heard.push(`no ${name}`),
    );
  for (const end of [1, 5]) waiters.reached(end);
  waiters.rejectAll(new Error("Closed."));
  await settle();
  expect(heard).toEqual(["1a", "1b", "3", "no 5", "no 9"]);
});

test("a wait for space ends by the clock or when the log closes, and then no other begins", async () => {
  const [clock, onChange, woken] = [new FakeClock(), vi.fn(), vi.fn()];
  const waiter = new DiskSpaceWaiter({ clock, retryMs: 5, onChange });
  void waiter.wait("commit", "full").then(woken);
  await clock.pass(5);
  expect([waiter.isWaiting("commit"), waiter.isWaiting("spare")]).toEqual([true, false]);
  for (const _ of range(2)) waiter.done("commit");
  void waiter.wait("spare", "full").then(woken);
  waiter.close();
  await expect(waiter.wait("spare", "full")).rejects.toBe("full");
  expect([woken.mock.calls.length, onChange.mock.calls.length, clock.waiting]).toEqual([2, 3, []]);
});
