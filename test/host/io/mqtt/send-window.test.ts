/** The window, the packet ids, the pace and the quota of the forwarder. */
import { expect, test } from "vitest";
import { Pacer } from "../../../../host/io/mqtt/pacer.ts";
import { PointQuota } from "../../../../host/io/mqtt/point-quota.ts";
import { InheritedIds, PacketIds, SendWindow } from "../../../../host/io/mqtt/send-window.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { loadedDice } from "../../../support/stand-in.ts";

test("the window has 1 to 64 packets, and grows more slowly after each refusal", () => {
  const window = new SendWindow();
  const after = (size: number) => {
    window.narrow(size);
    window.widen();
    return window.size;
  };
  window.widen();
  expect([window.size, after(0), after(2)]).toEqual([64, 1.25, expect.closeTo(2.0313, 4)]);
  expect([1, 1, 1, 1, 1].map(after).at(-1)).toBe(1 + 1 / 1024);
  for (let packets = 0; packets < 20_000; packets += 1) window.widen();
  expect(after(1)).toBe(1.25);
});

test("ids go round in one block and are never 0, and a full block is left", () => {
  const ids = new PacketIds(loadedDice(0, 0.9999).unit);
  const all = Array.from({ length: 128 }, () => ids.allocate(() => true));
  expect([all[0], all[126], all[127], ids.allocate((id) => id > 127), ids.allocate(() => false)]).toEqual([
    1,
    127,
    1,
    65_281,
    undefined,
  ]);
  const inherited = new InheritedIds();
  expect([inherited.claim(5), inherited.claim(5), [...inherited.releasing]]).toEqual([true, false, [5]]);
});

test.each([
  [{}, 0, 0],
  [{ publishesPerSecond: 10 }, 0, 1000 / 9],
  [{ bytesPerSecond: 100 }, 0, 1000],
  [{}, 1.8, 2000],
])(
  "with %j and %d s of a quota, a publish of 90 bytes takes %d ms, less a burst of 30",
  (limits, seconds, ms) => {
    const pacer = new Pacer(limits);
    pacer.sent(90, 500, seconds);
    expect(pacer.waitMs(500)).toBeCloseTo(Math.max(0, ms - 30));
  },
);

test("a learnt rate is the better of the last two seconds, falls with each refusal, and has doubled after ten minutes", () => {
  const learning = (...times: number[]) => {
    const pacer = new Pacer({});
    for (const ms of times) pacer.accepted(ms);
    return pacer;
  };
  expect([learning(0, 0, 0, 0, 999).slowDown(0), learning(0, 0, 0, 0, 1000).slowDown(0)]).toEqual([
    5,
    undefined,
  ]);
  const pacer = learning(...Array(10).fill(0), 1000);
  expect([pacer.slowDown(1000), pacer.slowDown(1000)]).toEqual([10, 9]);
  pacer.sent(1, 601_000);
  expect(pacer.waitMs(601_000)).toBeCloseTo(1000 / 18 / 0.9 - 30);
});

test("a publish may have half of a second's points, and a learnt limit doubles in an hour", () => {
  const clock = new SimulatedClock({ startMs: 5 });
  const quota = new PointQuota((_, payload) => payload.length, clock, 100);
  const points = (count: number) => ({ topic: "t", payload: new Uint8Array(count) });
  expect([50, 51].map((count) => quota.isTooLarge(points(count)))).toEqual([false, true]);
  expect(
    [7, 8, 9].map((count) => {
      quota.learn(points(count));
      return quota.secondsOf(points(8));
    }),
  ).toEqual([0.08, 1, 1]);
  clock.advanceSync(3_600_000);
  expect([quota.secondsOf(points(8)), new PointQuota(() => 5, clock).secondsOf(points(1))]).toEqual([0.5, 0]);
});
