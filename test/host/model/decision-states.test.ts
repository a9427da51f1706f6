/** The states of a decision, and what is asserted about them. */
import { expect, test } from "vitest";
import { amend } from "../../../host/model/arbiter/arbiter.ts";
import type { Decision } from "../../../host/model/arbiter/decisions.ts";
import { brokenInvariantOf, stateOf } from "../../../host/model/arbiter/states.ts";

const PLAIN = { id: "a", by: "a", source: "automation", rank: "ordinary", value: true } as const;
const decision = (fields: Partial<Decision>): Decision => ({
  ...PLAIN,
  atMs: 1,
  order: 1,
  revision: 1,
  ...fields,
});
const RUN = { forMs: 5, untilMs: 6 };

test.each([
  [{ giveUpMs: 9, forMs: 5 }, "waiting"],
  [RUN, "running"],
  [{}, "standing"],
  [{ ...RUN, outcome: "ended" }, "ended"],
  [{ outcome: "withdrawn" }, "withdrawn"],
  [{ ...RUN, rank: "override" }, "running"],
  [{ rank: "interlock" }, "standing"],
] as const)("a decision with %j is %s, and breaks no rule", (fields, state) => {
  expect([stateOf(decision(fields)), brokenInvariantOf(decision(fields))]).toEqual([state, undefined]);
});

test.each([
  [{ forMs: 5 }, "has an end"],
  [{ outcome: "withdrawn", giveUpMs: 9 }, "waits for nothing"],
  [{ rank: "override", giveUpMs: 9 }, "Only an ordinary"],
  [{ rank: "condition", outcome: "ended" }, "Only an ordinary"],
  [{ ...RUN, rank: "interlock" }, "Only its expression"],
  [{ rank: "override", value: undefined }, "always has a value"],
] as const)("a decision with %j breaks a rule", (fields, rule) => {
  expect(brokenInvariantOf(decision(fields))).toContain(rule);
});

test.each([
  [{ ...RUN, outcome: "ended" }, { outcome: undefined }, "from ended to running"],
  [{ outcome: "withdrawn" }, { outcome: undefined }, "from withdrawn to standing"],
  [RUN, { giveUpMs: 9 }, "from running to waiting"],
] as const)("a decision with %j cannot be amended with %j", (fields, change, message) => {
  const before = decision(fields);
  expect(() => amend({ decisions: [before] }, before, change, 2)).toThrow(message);
});
