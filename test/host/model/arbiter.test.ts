/** The arbiter's rules, and that nodes agree on them in whatever order they get the records. */

import { expect, test } from "vitest";
import { afterRestore } from "../../../host/gateway/control/outputs/caution.ts";
import { afterUnknownOutage } from "../../../host/gateway/control/site-time.ts";
import {
  decide,
  expire,
  markApplied,
  nextOf,
  type Proposal,
  presentValue,
  winnerOf,
  withdraw,
} from "../../../host/model/arbiter/arbiter.ts";
import { mergeOutput, NO_OUTPUT, type Output } from "../../../host/model/arbiter/decisions.ts";
import { isNearAnswer } from "../../../host/model/value-answers.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { seedOr } from "../../support/tier.ts";

const step = (id: string, value: boolean, atMs: number, more: Partial<Proposal> = {}): Proposal => ({
  id,
  by: id,
  value,
  atMs,
  source: "automation",
  rank: "ordinary",
  ...more,
});
const timed = (id: string, atMs: number, forMs: number) =>
  step(id, true, atMs, { forMs, after: false, giveUpMs: atMs + 300 });
const person = (value: boolean, atMs: number) => step("desired", value, atMs, { source: "person" });
const fleet = (value: boolean, atMs: number) => step("desired", value, atMs, { source: "fleet" });
const play = (...all: Proposal[]) =>
  all.reduce(
    (output, one) => markApplied(decide(expire(output, one.atMs), one, one.atMs), one.atMs),
    NO_OUTPUT,
  );
const valueAt = (output: Output, nowMs = 1000) => presentValue(winnerOf(expire(output, nowMs)));

test("a decision that arrives late loses to one that was made later", () => {
  expect(valueAt(decide(play(step("b", false, 20)), step("a", true, 10), 30))).toBe(false);
});

test("a decision wins after the clock was set back", () => {
  expect(valueAt(play(step("a", true, 900), step("b", false, 20)))).toBe(false);
});

test("each rank gives way to the next when it ends", () => {
  let output = play(
    step("interlock", false, 1, { rank: "interlock" }),
    step("override", true, 2, { rank: "override" }),
    step("condition", false, 3, { rank: "condition" }),
    step("a", true, 4),
  );
  for (const id of ["interlock", "override", "condition", "a"]) {
    expect(winnerOf(output)?.id).toBe(id);
    output = withdraw(output, id, 5);
  }
});

test("a shared pump runs until the later end, unless somebody has switched it off", () => {
  const shared = play(timed("a", 10, 100), person(true, 15), timed("b", 20, 10));
  expect([valueAt(shared, 50), valueAt(shared, 110), nextOf(shared, 20)?.atMs]).toEqual([true, false, 110]);
  expect(valueAt(play(timed("a", 10, 100), person(false, 15), timed("b", 20, 10)), 50)).toBe(false);
});

test("head office does not bring back a run that somebody has switched off", () => {
  const runs = [timed("a", 10, 50), timed("b", 20, 100)];
  expect(valueAt(play(...runs, person(false, 30), fleet(true, 70), fleet(true, 80)), 90)).toBe(false);
});

test("after a restore, only the condition itself ends the doubt about a followed output", () => {
  const restored = afterRestore(play(step("condition", true, 1, { rank: "condition" })), 10);
  expect(decide(restored, person(true, 20), 20).doubt?.reason).toBe("restored");
  expect(
    decide(restored, step("condition", false, 20, { rank: "condition" }), 20).doubt?.reason,
  ).toBeUndefined();
});

test("an override to off outlasts a restore, and its end does not switch on", () => {
  const override = step("override", false, 5, { rank: "override", forMs: 100, untilMs: 105 });
  const restored = afterRestore(play(person(true, 1), override), 10);
  expect([valueAt(decide(restored, step("a", true, 20), 20), 50), valueAt(restored, 200)]).toEqual([
    false,
    false,
  ]);
});

test("the end also applies after a person has switched on", () => {
  expect(valueAt(play(timed("a", 10, 100), person(true, 50)), 110)).toBe(false);
});

test("an enforced off stays enforced through the end of an earlier run, and through another off", () => {
  const output = play(timed("a", 10, 100), { ...person(false, 50), isEnforced: true }, step("b", false, 200));
  expect(winnerOf(output)).toMatchObject({ id: "b", isEnforced: true });
});

test("an interlock outranks a later one that would switch on", () => {
  expect(
    valueAt(play(step("a", false, 1, { rank: "interlock" }), step("b", true, 2, { rank: "interlock" }))),
  ).toBe(false);
});

test("a change that nobody saw does not end the doubt after a restore", () => {
  const restored = afterRestore(play(person(false, 1)), 5);
  const unseen = step("device", true, 6, { source: "device", isUncertain: true });
  expect(decide(restored, unseen, 7).doubt?.reason).toBe("restored");
  expect(decide(restored, person(true, 6), 7).doubt?.reason).toBeUndefined();
});

test("only a press after a restore ends the doubt, even if the clock was set back since", () => {
  const restored = afterRestore(play(person(false, 1)), 50);
  const doubtAfter = (atMs: number, nowMs: number) =>
    decide(restored, step("device", true, atMs, { source: "device" }), nowMs).doubt?.reason;
  expect([doubtAfter(40, 60), doubtAfter(55, 60), doubtAfter(20, 20)]).toEqual([
    "restored",
    undefined,
    undefined,
  ]);
});

test("a start in 1970 cuts a running decision short, but not an old one whose end a node lacks", () => {
  const running = play(timed("a", 1e9, 100));
  expect(afterUnknownOutage(running, 1).doubt?.reason).toBe("cut-short");
  const old = mergeOutput(running, play(step("b", false, 2e9, { outcome: "ended" })));
  expect([valueAt(old, 1), afterUnknownOutage(old, 1).doubt]).toEqual([false, undefined]);
});

test("a later record of a node that was cut off does not revive a timed decision", () => {
  const waiting = decide(NO_OUTPUT, timed("a", 10, 5000), 10);
  expect(valueAt(mergeOutput(expire(waiting, 400), markApplied(waiting, 500)), 600)).toBe(false);
});

test("head office yields to an automation until somebody at the site sets another value", () => {
  expect(valueAt(play(person(false, 1), fleet(true, 2)))).toBe(true);
  expect(valueAt(play(step("leak", false, 1), person(false, 2), fleet(true, 3), fleet(true, 4)))).toBe(false);
  expect(valueAt(play(step("leak", false, 1), person(true, 2), fleet(false, 3)))).toBe(false);
});

test("nodes that decide apart agree after merging in any order, and the output stays small", () => {
  const random = seededRandom(seedOr(97));
  const nodes: Output[] = [NO_OUTPUT, NO_OUTPUT, NO_OUTPUT];
  for (let nowMs = 1; nowMs < 3000; nowMs += 1) {
    const at = random.below(3);
    const value = random.chance(0.5);
    const choices = [
      step(`s${nowMs}`, value, nowMs),
      timed(`t${nowMs}`, nowMs, 1 + random.below(9)),
      person(value, nowMs),
      fleet(value, nowMs),
    ];
    const known = random.chance(0.3) ? nodes.reduce(mergeOutput) : (nodes[at] as Output);
    nodes[at] = markApplied(decide(expire(known, nowMs), choices[random.below(4)] as Proposal, nowMs), nowMs);
    expect(valueAt(nodes.reduce(mergeOutput), nowMs)).toBe(valueAt(nodes.reduceRight(mergeOutput), nowMs));
    expect(nodes[at]?.decisions.length).toBeLessThan(20);
  }
});

test.each([
  [150, 151, true],
  [-20.5, -20, true],
  [21.3, 21.5, true],
  [21, 22, false],
  [21, 21.5, false],
  [0, 1, false],
  [0.4, 0, false],
  [35, 30, false],
  [1.06, 1.05, false],
])("%d is confirmed by an answer of %d: %s", (sent, reported, isNear) => {
  expect(isNearAnswer(sent, reported)).toBe(isNear);
});
