/** Which crashes count as the same, and when one release counts as healthier than another. */
import { expect, test } from "vitest";
import { groupsOf, type Occurrences } from "../../../host/model/crashes/grouping.ts";
import { type ReleaseShare, releaseHealthOf } from "../../../host/model/crashes/release-health.ts";

const DAY_MS = 86_400_000;
const crash = (more: Partial<Occurrences>): Occurrences => ({
  ...{ app: "lift", version: "1.0.0", reason: "exception", devices: ["a"], count: 1, firstMs: 1, lastMs: 1 },
  ...{ place: "station.ts:31", message: "pump 1 does not answer" },
  ...more,
});
const inFunction = (name: string, line = 31) => ({ frames: [{ name, file: "station.ts", line }] });
const NEXT = { version: "1.1.0", firstMs: 2 };
const asserted = (name: string, line: number, more = {}) =>
  crash({
    calledAt: `station.ts:${line}`,
    frames: [...inFunction("assert()").frames, ...inFunction(name, line).frames],
    ...more,
  });
const arrow = (line: number, callback: string, more = {}) =>
  crash({ place: `station.ts:${line}`, callback, ...inFunction("an arrow function", line), ...more });
const hang = (...names: string[]) =>
  crash({ reason: "hang", callback: "a timer", frames: names.map((name) => ({ name, file: "station.ts" })) });
const release = (version: string, days: number, crashes: number): ReleaseShare => ({
  ...{ app: "lift", version, sinceMs: Number(version[2]), units: 1, unitsEver: 1, restarts: 0 },
  ...{ runningMs: days * DAY_MS, crashes },
});

test.each<[string, number, Occurrences[]]>([
  [
    "a moved line",
    1,
    [crash(inFunction("start()")), crash({ ...NEXT, place: "station.ts:45", ...inFunction("start()", 45) })],
  ],
  ["two asserts without their release", 2, [7, 9, 7].map((callerSite) => crash({ callerSite }))],
  [
    "two lines of one function",
    2,
    [crash(inFunction("start()")), crash({ place: "station.ts:45", ...inFunction("start()", 45) })],
  ],
  [
    "a heap that fills at two lines",
    1,
    [31, 45].map((line) =>
      crash({ reason: "out-of-memory", place: `station.ts:${line}`, ...inFunction("keep()", line) }),
    ),
  ],
  ["two checks of one function", 2, [asserted("check()", 50), asserted("check()", 51)]],
  [
    "two checks that have both moved",
    2,
    [
      asserted("check()", 50),
      asserted("check()", 51),
      asserted("check()", 60, NEXT),
      asserted("check()", 61, NEXT),
    ],
  ],
  ["a new check in a new release", 2, [asserted("checkTank()", 50), asserted("checkPump()", 50, NEXT)]],
  [
    "a release that names no caller, and one that does",
    1,
    [crash(inFunction("assert()")), asserted("check()", 50, NEXT)],
  ],
  ["two arrow functions", 2, [arrow(31, "a timer"), arrow(45, "a timer")]],
  ["a new arrow function in a new release", 2, [arrow(31, "a timer"), arrow(45, "the command open", NEXT)]],
  ["an arrow function that has moved", 1, [arrow(31, "a timer"), arrow(45, "a timer", NEXT)]],
  ["an arrow function that two callbacks reach", 1, [arrow(31, "a timer"), arrow(31, "the command open")]],
  ["another number in the message", 1, [crash({}), crash({ message: "pump 2 does not answer" })]],
  ["a board without a release", 1, [crash(inFunction("start()")), crash({})]],
  ["a loop that is found in different functions", 1, [hang("read()", "wait()"), hang("wait()")]],
  ["two loops for one timer", 2, [hang("wait()", "tick()"), hang("drain()", "tick()")]],
  ["a new loop under an old one", 2, [hang("tick()"), { ...hang("drain()", "tick()"), version: "2.0.0" }]],
  ["another message", 2, [crash({}), crash({ message: "the pit is dry" })]],
  ["another file", 2, [crash({}), crash({ place: "meter.ts:31" })]],
  ["another app", 2, [crash({}), crash({ app: "tank" })]],
  ["another function", 2, [crash(inFunction("start()")), crash(inFunction("stop()"))]],
  [
    "a board without a release, and two functions",
    3,
    [crash(inFunction("start()")), crash(inFunction("stop()")), crash({})],
  ],
])("%s: %i groups", (_, count, all) => {
  expect(groupsOf(all, [])).toHaveLength(count);
});

test("a crash keeps the id that 0.7.0 gave it, also when a second caller fails", () => {
  const all = [
    asserted("checkPump()", 60, { ...NEXT, firstMs: 5, lastMs: 5 }),
    crash(inFunction("assert()")),
    asserted("checkTank()", 50, NEXT),
  ];
  expect(groupsOf(all, []).at(-1)?.id).toBe("161fecf2");
});

test("a group has its units, its times, and the release that has brought it", () => {
  const releases = releaseHealthOf(["1.0.0", "1.1.0", "1.2.0"].map((version) => release(version, 1, 0)));
  const all = [
    crash({ version: "1.2.0", count: 3, firstMs: 7, lastMs: 9, place: "station.ts:45" }),
    crash({ version: "1.1.0", firstMs: 4, lastMs: 4 }),
    crash({ version: "1.1.0", devices: ["b"], firstMs: 5, lastMs: 6 }),
  ];
  expect(groupsOf(all, releases)).toMatchObject([
    {
      ...{ count: 5, units: 2, firstMs: 4, lastMs: 9, place: "station.ts:45", newIn: "1.1.0" },
      releases: [
        { version: "1.1.0", count: 2, units: 2 },
        { version: "1.2.0", count: 3, units: 1 },
      ],
    },
  ]);
  expect(groupsOf([...all, crash({})], releases)[0]?.newIn).toBeUndefined();
});

test.each([
  [[100, 0], [0.5, 0], "too-little-time"],
  [[100, 0], [100, 0], "no-clear-difference"],
  [[100, 0], [0.01, 1], "too-little-time"],
  [[100, 0], [0.01, 9], "worse"],
  [[100, 20], [100, 24], "no-clear-difference"],
  [[100, 20], [100, 45], "worse"],
  [[100, 20], [10, 0], "too-little-time"],
  [[100, 20], [30, 0], "better"],
] as const)("unit-days and crashes of %j, and then of %j: %s", (before, after, verdict) => {
  const [newest] = releaseHealthOf([
    release("1.0.0", before[0], before[1]),
    release("1.1.0", after[0], after[1]),
  ]);
  expect(newest?.comparison).toMatchObject({ version: "1.0.0", verdict });
});

test("the boards of a release are added up, and a rate needs a unit-day", () => {
  const one = { ...release("1.0.0", 0.75, 3), leastFreeHeapBytes: 900 };
  expect(releaseHealthOf([one])[0]?.crashesPerUnitDay).toBeUndefined();
  expect(releaseHealthOf([one, { ...one, leastFreeHeapBytes: 500, leastFreeStackBytes: 70 }])).toMatchObject([
    { units: 2, crashes: 6, crashesPerUnitDay: 4, leastFreeHeapBytes: 500, leastFreeStackBytes: 70 },
  ]);
});
