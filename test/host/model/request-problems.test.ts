/** The words for a request that does not fit its schema, and the progress of a group's request. */

import { Type } from "typebox";
import { expect, test, vi } from "vitest";
import { groupOutcome, reported } from "../../../host/model/group-report.ts";
import { problemsOf } from "../../../host/model/operations/problems.ts";
import type { GroupOutcome } from "../../../host/model/service/groups.ts";
import { FakeClock, fake, range } from "../../support/small-fakes.ts";

const union = Type.Optional(Type.Union([Type.Boolean(), Type.Null()]));
const SCHEMA = Type.Object(
  {
    id: Type.String({ pattern: "^a$" }),
    mode: Type.Optional(Type.Enum(["x", "y"])),
    enabled: union,
    value: union,
    list: Type.Optional(Type.Array(Type.Number())),
    any: Type.Optional(Type.Object({}, { additionalProperties: Type.Number() })),
  },
  { additionalProperties: false },
);

test.each([
  [{ id: undefined }, 'body: "id" is missing'],
  [{ ["k".repeat(41)]: 1 }, `body: unknown "${"k".repeat(40)}"`],
  [{ mode: "z" }, 'body/mode: must be one of "x", "y"'],
  [{ id: "b" }, "body/id: has a character or a length that is not allowed"],
  [{ enabled: 1 }, "body/enabled: must be true, false or null"],
  [{ value: 1 }, "body/value: must be a boolean, a number or a short string"],
  [{ any: { k: "x" } }, "body/any/k: must be number"],
  [
    { list: [..."abcdef"] },
    range(5)
      .map((at) => `body/list/${at}: must be number`)
      .join("; "),
  ],
])("the problem of row %# is named", (fields, words) => {
  expect(problemsOf(SCHEMA, JSON.parse(JSON.stringify({ id: "a", ...fields })), "body")).toBe(words);
});

test("a group's progress is told at most four times a second, and not after its end", async () => {
  const [clock, onProgress, end] = [new FakeClock(), vi.fn(), Promise.withResolvers<GroupOutcome[]>()];
  const outcomes = fake<GroupOutcome[]>([
    { outcome: "ok" },
    { outcome: "TIMED_OUT" },
    { outcome: "ok" },
    { outcome: "ok" },
  ]);
  let tell = (_: GroupOutcome) => {};
  const report = reported(
    clock,
    (given) => {
      tell = given;
      return { tag: "t", devices: [..."abcd"], outcomes: end.promise };
    },
    onProgress,
  );
  for (const [at, waitMs] of [249, 1, 250, 0].entries()) {
    tell(outcomes[at] as GroupOutcome);
    await clock.pass(waitMs);
  }
  end.resolve(outcomes);
  expect([await report, clock.waiting, onProgress.mock.calls.flat()]).toEqual([
    { tag: "t", devices: 4, outcomes },
    [],
    [2, 3].map((done) => ({ devices: 4, done, failed: 1 })),
  ]);
  expect([groupOutcome({ outcomes }), groupOutcome({ outcomes: outcomes.slice(2) })]).toEqual([
    "1 of 4 failed",
    "ok",
  ]);
});
