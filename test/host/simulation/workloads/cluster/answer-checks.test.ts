/** The judges of what clients were told: each sees a clean history and each kind of violation. */
import { expect, test } from "vitest";
import type { KvEvent } from "../../../../../host/cluster/kv/events.ts";
import { checkAnswers } from "../../../../../host/simulation/workloads/cluster/answer-checks.ts";
import { History } from "../../../../../host/simulation/workloads/cluster/history.ts";
import { standIn } from "../../../../support/stand-in.ts";

const put = (revision: number, key: string, value: number) =>
  standIn<KvEvent>({ type: "put", key, revision, value: new TextEncoder().encode(`${value}`) });
const CHANGES: readonly KvEvent[] = [
  put(1, "c", 10),
  put(2, "b", 20),
  put(3, "a", 30),
  put(4, "d", 40),
  { type: "delete", key: "b", revision: 5 },
];
const judge = (told: Partial<History>, changes = CHANGES) =>
  checkAnswers(Object.assign(new History(), told), changes);
const verdict = (words: string | undefined) => words && expect.stringContaining(words);

test.each([
  ["b", 20, 2, undefined],
  ["b", null, 5, undefined],
  ["b", 21, 2, "write of 21 to b at revision 2 is lost"],
  ["a", 20, 2, "is lost"],
  ["b", null, 2, "is lost"],
  ["b", 20, 6, "is lost"],
])("an acknowledged write to %s of %s at revision %d", (key, value, revision, words) => {
  expect(judge({ acknowledged: [{ key, value, revision, returnedAt: 0 }] })).toEqual(verdict(words));
});

test("a value of the built-in clients is written once, while other values may repeat", () => {
  expect(judge({}, [put(1, "k0000/1", 7), put(2, "probe/1", 7)])).toContain("twice, at revisions 1 and 2");
  expect(judge({}, [put(1, "k0000/1", 7), put(2, "k0000/1", 8), put(3, "mine", 7)])).toBeUndefined();
});

const range = (revision: number, items: Record<string, number>, calledAt = 0) => ({
  from: "b",
  to: "d",
  revision,
  calledAt,
  by: 3,
  items: Object.entries(items).map(([key, value]) => ({ key, value })),
});

test("a range shows the keys from its start to before its end, in order, as of its revision", () => {
  expect(
    judge({ ranges: [range(5, { c: 10 }), range(4, { b: 20, c: 10 }), range(1, { c: 10 }), range(0, {})] }),
  ).toBeUndefined();
  expect(judge({ ranges: [range(2, { c: 10 })] })).toBe(
    'client 3 read "c=10" at revision 2, where "b=20 c=10" stood',
  );
  expect(judge({ ranges: [range(2, { c: 10, b: 20 })] })).toBeDefined();
});

test("a range is no older than a write that was acknowledged before it was asked", () => {
  const acknowledged = [
    { key: "d", value: 40, revision: 4, returnedAt: 300 },
    { key: "c", value: 10, revision: 1, returnedAt: 110 },
    { key: "b", value: 20, revision: 2, returnedAt: 100 },
  ];
  const both = { b: 20, c: 10 };
  expect(
    judge({ acknowledged, ranges: [range(4, both, 400), range(2, both, 200), range(1, { c: 10 }, 100)] }),
  ).toBeUndefined();
  for (const calledAt of [101, 200])
    expect(judge({ acknowledged, ranges: [range(1, { c: 10 }, calledAt)] })).toContain(
      "after revision 2 had been acknowledged",
    );
});

test.each([
  [1, [1, 2, 5], undefined],
  [2, [2], undefined],
  [1, [], undefined],
  [1, [2, 5], "told of 2 of 3 changes; the first it missed is 1"],
  [1, [2, 1, 5], "the first it missed is 1"],
  [1, [1, 5, 5], "the first it missed is 2"],
  [1, [1, 2, 2], "told of 3 of 2 changes; the first it missed is none"],
])("a watch from revision %d that heard %j", (fromRevision, heard, words) => {
  const events = heard.map((revision) => CHANGES[revision - 1] as KvEvent);
  expect(judge({ watches: [{ from: "b", to: "d", fromRevision, events, by: 1 }] })).toEqual(verdict(words));
});

test("a history is judged for linearizability", () => {
  const history = new History();
  history.operations.push({
    input: { kind: "put", key: "a", value: 1 },
    output: true,
    calledAt: 0,
    returnedAt: 1,
    by: 1,
  });
  expect(history.judge(100)).toBeUndefined();
  history.operations.push({
    input: { kind: "get", key: "a" },
    output: null,
    calledAt: 2,
    returnedAt: 3,
    by: 2,
  });
  expect(history.judge(100)).toContain("get a -> null");
});
