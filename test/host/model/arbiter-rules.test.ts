/** The arbiter's functions one by one, each on an output that is written out. */
import { expect, test } from "vitest";
import {
  decide,
  decisionIn,
  deliveryName,
  expire,
  finish,
  hasOutputAtRisk,
  isDesiredReplaced,
  isHeld,
  isOff,
  markApplied,
  nextOf,
  orderAt,
  ordinaryWinnerOf,
  winnerOf,
  withDoubt,
  withdraw,
  withSeen,
} from "../../../host/model/arbiter/arbiter.ts";
import { type Decision, NO_OUTPUT, type Output } from "../../../host/model/arbiter/decisions.ts";

type Fields = Partial<Decision>;

/** By default, an automation has switched on at the time 10. */
function decision(id: string, fields: Fields = {}): Decision {
  const { atMs = 10 } = fields;
  return {
    id,
    by: id,
    source: "automation",
    rank: "ordinary",
    value: true,
    atMs,
    order: atMs,
    revision: atMs,
    ...fields,
  };
}

/** The latest comes first. */
const outputOf = (...decisions: Decision[]): Output => ({ decisions });
const RUN = { forMs: 90, untilMs: 100, after: false } as const;

test("false and the word off in any case are off, and nothing else is", () => {
  expect([false, "off", "OFF", "Off"].filter((value) => !isOff(value))).toEqual([]);
  expect([true, "on", "offline", "", 0, null, undefined].filter(isOff)).toEqual([]);
});

test.each([false, "OFF"])("an interlock to %s wins over a later interlock to on", (value) => {
  const on = decision("on", { rank: "interlock", atMs: 20 });
  expect(winnerOf(outputOf(on, decision("off", { rank: "interlock", value })))?.id).toBe("off");
});

test("the ranks win in their order, whichever decision is the latest", () => {
  const ranks = ["ordinary", "condition", "override", "interlock"] as const;
  const all = ranks.map((rank) => decision(rank, { rank }));
  expect(ranks.map((_, at) => winnerOf(outputOf(...all.slice(0, at + 1)))?.id)).toEqual(ranks);
  expect(all.map(isHeld)).toEqual([false, true, false, true]);
});

test("an output is at risk while it is on, or while something holds it", () => {
  const off = outputOf(decision("a", { value: false }));
  const isAtRisk = (fields: Fields) => hasOutputAtRisk({ off, other: outputOf(decision("a", fields)) });
  expect([{}, { value: false, isEnforced: true }].map(isAtRisk)).toEqual([true, true]);
  expect([{ value: false }, { value: undefined }].map(isAtRisk)).toEqual([false, false]);
  expect(hasOutputAtRisk({ none: NO_OUTPUT })).toBe(false);
});

test("a withdrawn decision, an action and one that has yielded never win", () => {
  const losers: Fields[] = [{ outcome: "withdrawn" }, { delivery: "action" }, { hasYielded: true }];
  const output = outputOf(...losers.map((fields, at) => decision(`${at}`, fields)), decision("oldest"));
  expect(ordinaryWinnerOf(output)?.id).toBe("oldest");
});

test("a decision is delivered again when it is repeated or ends", () => {
  const variants: Fields[] = [{}, { order: 11 }, { outcome: "ended" }];
  expect(new Set(variants.map((fields) => deliveryName(decision("a", fields)))).size).toBe(3);
});

test("a decision's order follows the earlier ones, and stays below one that is known to be later", () => {
  const output = outputOf(decision("a", { order: 50 }));
  expect([orderAt(output, 9, 10), orderAt(output, 10, 10), orderAt(output, 5, 9)]).toEqual([9, 51, 51]);
  const late = decide(output, decision("b", { atMs: 60 }), 60, output.decisions[0]);
  expect(decisionIn(late, "b")?.order).toBe(49);
});

test("each change gets a revision above all earlier ones, also while the clock stands", () => {
  const seen = withSeen(outputOf(decision("a")), { value: true }, 10);
  expect(seen.seen).toEqual({ value: true, atMs: 10, revision: 11 });
  expect(withDoubt(seen, "restored", 500).doubt).toEqual({ reason: "restored", atMs: 500, revision: 500 });
});

test.each<[Fields, boolean | undefined]>([
  [{}, true],
  [{ value: false }, undefined],
  [{ source: "person" }, undefined],
  [{ forMs: 5 }, undefined],
])("only an automation that repeats an enforced value for good inherits that: %o", (fields, isEnforced) => {
  const output = decide(
    outputOf(decision("a", { isEnforced: true })),
    decision("b", { atMs: 20, ...fields }),
    20,
  );
  expect(decisionIn(output, "b")?.isEnforced).toBe(isEnforced);
});

test.each<[running: Fields, next: Fields, isWithdrawn: boolean]>([
  [{ rank: "override" }, { source: "person" }, true],
  [{ rank: "override" }, { source: "device" }, true],
  [{ rank: "override" }, { source: "automation" }, false],
  [{ rank: "override" }, { source: "person", delivery: "command" }, false],
  [{ rank: "override" }, { source: "person", value: undefined }, false],
  [{ rank: "override" }, { source: "person", atMs: 5 }, false],
  [{}, { by: "run", forMs: 5 }, true],
  [{}, { by: "run" }, false],
  [{}, { forMs: 5 }, false],
])("a running decision %o is withdrawn by %o: %s", (running, next, isWithdrawn) => {
  const output = decide(
    outputOf(decision("run", { ...RUN, ...running })),
    decision("b", { atMs: 20, ...next }),
    20,
  );
  expect(decisionIn(output, "run")?.outcome).toBe(isWithdrawn ? "withdrawn" : undefined);
});

test.each<[Fields, boolean]>([
  [{}, true],
  [{ atMs: 20 }, true],
  [{ atMs: 19 }, false],
  [{ isUncertain: true }, false],
  [{ giveUpMs: 99 }, false],
  [{ rank: "override" }, false],
  [{ rank: "condition" }, true],
])("a decision %o ends the doubt about a restore at the time 20: %s", (fields, endsDoubt) => {
  const restored = withDoubt(outputOf(decision("a")), "restored", 20);
  const { doubt } = decide(restored, decision("b", { atMs: 30, ...fields }), 30);
  expect(doubt?.reason).toBe(endsDoubt ? undefined : "restored");
});

test("a confirmation starts the time of the step that has waited for it, and ends a doubt", () => {
  const waiting = { forMs: 90, giveUpMs: 300, delivery: "command" } as const;
  const output = outputOf(decision("on", waiting), decision("off", { ...waiting, value: false, atMs: 5 }));
  const { decisions, doubt } = markApplied(withDoubt(output, "cut-short", 15), 20);
  expect(decisions).toMatchObject([{ untilMs: 110, wasApplied: true, giveUpMs: undefined }, waiting]);
  expect(doubt?.reason).toBeUndefined();
});

test("a confirmation explains a change that nobody saw, unless the winner is itself uncertain", () => {
  const doubtAfter = (fields: Fields) =>
    markApplied(withDoubt(outputOf(decision("a", fields)), "unwatched", 15), 20).doubt?.reason;
  expect([{}, { isUncertain: true }].map(doubtAfter)).toEqual([undefined, "unwatched"]);
});

test("a run ends exactly at its deadline, and cannot be withdrawn afterwards", () => {
  const output = outputOf(decision("run", RUN));
  expect(expire(output, 99)).toBe(output);
  expect(expire(output, 100).decisions).toMatchObject([{ outcome: "ended" }]);
  const ended = expire(output, 150);
  expect(ended.decisions).toMatchObject([{ outcome: "ended", atMs: 100, order: 100 }]);
  expect(withdraw(ended, "run", 160)).toBe(ended);
  expect(withdraw(ended, "unknown", 160)).toBe(ended);
});

test("the end of a run comes after its start, even if it is dated earlier", () => {
  const run = decision("run", RUN);
  expect(finish(outputOf(run), run, 5, 20).decisions).toMatchObject([{ order: 11 }]);
});

test("the next value is the first that lasts, at the end of the last of two runs", () => {
  const output = outputOf(decision("a", { ...RUN, untilMs: 200, atMs: 20 }), decision("b", RUN));
  expect(nextOf(output, 30)).toMatchObject({ value: false, atMs: 200 });
  expect(nextOf(outputOf(decision("a")), 30)).toBeUndefined();
});

test.each<[desired: Fields, later: Fields, isReplaced: boolean]>([
  [{}, { value: false }, true],
  [{}, {}, false],
  [{ outcome: "withdrawn" }, {}, true],
  [{}, { value: false, giveUpMs: 99 }, false],
  [{ delivery: "command" }, { value: false }, false],
  [{ source: "fleet" }, { value: false }, false],
  [{ source: "fleet" }, { value: false, source: "device" }, true],
])("a desired value %o is replaced by %o: %s", (desired, later, isReplaced) => {
  const winner = decision("later", { atMs: 20, ...later });
  expect(isDesiredReplaced(outputOf(winner, decision("desired", { source: "person", ...desired })))).toBe(
    isReplaced,
  );
  expect(isDesiredReplaced(outputOf(winner))).toBe(false);
});
