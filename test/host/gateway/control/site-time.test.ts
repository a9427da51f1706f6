/** Durations ignore the wall clock, and only an outage is measured by it. */
import { expect, test } from "vitest";
import {
  afterUnknownOutage,
  followDeadlines,
  HeldFor,
  SiteTime,
} from "../../../../host/gateway/control/site-time.ts";
import { GatewayTime } from "../../../../host/gateway/data/time/gateway-time.ts";
import type { Decision } from "../../../../host/model/arbiter/decisions.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";

const START_MS = Date.UTC(2026, 0);
const HOUR_MS = 3_600_000;

function open(wallMs = START_MS) {
  const clock = new SimulatedClock({ wallMs });
  const moves = { count: 0, last: undefined, lastLarge: undefined };
  const host = { clock, time: new GatewayTime(clock, { moves, isSettled: () => true }) };
  const step = (byMs: number): void => clock.setWallMs(clock.wallMs() + byMs);
  return { clock, moves, host, step, time: new SiteTime(host) };
}

test.each([HOUR_MS, -HOUR_MS])("a moment keeps its age when the clock is set by %i ms", (byMs) => {
  const { clock, time, step } = open();
  const moment = time.at();
  clock.advanceSync(500);
  step(byMs);
  clock.sleep(9000);
  expect([moment.ageMs(), moment.wallMs(), moment.isUnknown]).toEqual([9500, START_MS + byMs, false]);
});

test("a stored moment is as old as the longest time that any clock has shown since", () => {
  const { time, step } = open();
  const moment = time.recall(START_MS - 1000);
  const ages = [-HOUR_MS, HOUR_MS, 5000, -5000].map((byMs) => {
    step(byMs);
    return moment.ageMs();
  });
  expect(ages).toEqual([1000, 1000, 6000, 6000]);
});

test("an outage has an unknown length if the clock is more than a minute behind, until it is set", () => {
  const { time, step } = open(0);
  expect([60_000, 60_001].map((ms) => time.recall(ms).isUnknown)).toEqual([false, true]);
  const moment = time.recall(START_MS);
  expect(moment.ageMs()).toBe(0);
  step(START_MS + HOUR_MS);
  expect(moment.ageMs()).toBe(HOUR_MS);
});

test("a calendar has a date only when the clock is set, and has been left alone for five seconds", () => {
  const { clock, time, step } = open(0);
  const seen = [time.hasDate];
  step(START_MS);
  for (const ms of [0, 4999, 1]) {
    clock.advanceSync(ms);
    seen.push(time.hasDate);
  }
  expect(seen).toEqual([false, false, false, true]);
});

test("the edition changes with a step of a second, and when stored times move", () => {
  const { time, moves, step } = open();
  const editions = [() => step(999), () => step(1), () => moves.count++, () => undefined].map((act) => {
    act();
    return time.edition;
  });
  expect(editions).toEqual([0, 1, 2, 2]);
});

test("a condition holds from its beginning, with the length that it had then", () => {
  const { clock, time, step } = open();
  let forMs = 1000;
  const held = new HeldFor(time, () => forMs);
  const left = [true, true, true, false, true].map((isTrue) => {
    const leftMs = held.leftMs(isTrue);
    clock.advanceSync(600);
    step(HOUR_MS);
    forMs = 5000;
    return leftMs;
  });
  expect(left).toEqual([1000, 400, -200, Number.POSITIVE_INFINITY, 5000]);
  held.assume(4000);
  expect(held.leftMs(true)).toBe(1000);
});

const timed = (fields: Partial<Decision>): Decision => ({
  ...{ id: "run", by: "a", source: "automation", rank: "ordinary", value: true, after: false },
  ...{ atMs: START_MS, order: START_MS, revision: START_MS, forMs: HOUR_MS, untilMs: START_MS + HOUR_MS },
  ...fields,
});

test.each([
  ["a decision that this node has seen made", {}, true, 600_000, undefined],
  ["a decision from before the start", {}, false, 0, "shortened"],
  ["an override to off", { rank: "override", value: false }, false, 600_000, undefined],
] as const)("a step of ten minutes ahead and %s", (_title, fields, isWitnessed, movedMs, doubt) => {
  const { host, step } = open();
  const takeEdit = followDeadlines(host);
  expect(takeEdit()).toBeUndefined();
  step(600_000);
  const output = takeEdit()?.({ decisions: [timed(fields)] }, () => isWitnessed, START_MS + 600_000);
  const { atMs = 0, untilMs = 0 } = output?.decisions[0] ?? {};
  expect([atMs - START_MS, untilMs - atMs, output?.doubt?.reason]).toEqual([movedMs, HOUR_MS, doubt]);
});

test("after an outage of unknown length, a timed on ends with a doubt, and a timed off stays", () => {
  const [on, off] = [true, false].map((value) =>
    afterUnknownOutage({ decisions: [timed({ value, after: !value })] }, 1000),
  );
  expect([on?.decisions[0]?.outcome, on?.doubt?.reason]).toEqual(["ended", "cut-short"]);
  expect(off?.decisions).toMatchObject([{ value: false, untilMs: 1000 + HOUR_MS }]);
  expect(off?.decisions[0]?.outcome).toBeUndefined();
});
