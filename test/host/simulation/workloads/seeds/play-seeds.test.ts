/** How many seeds are played, and when a run without a violation is doubted. */
import { expect, test } from "vitest";
import { LastEvents } from "../../../../../host/simulation/workloads/seeds/last-events.ts";
import { playSeeds } from "../../../../../host/simulation/workloads/seeds/play-seeds.ts";
import {
  faultDoubts,
  operationDoubts,
  readingDoubts,
} from "../../../../../host/simulation/workloads/seeds/weak-runs.ts";
import { standIn } from "../../../../support/stand-in.ts";

test.each([
  [1, 0, [10, 11, 12, 13]],
  [1, 11, [10, 11]],
  [3, 0, [10, 11, 12, 13]],
  [3, 10, [10, 11, 12]],
])("%d lanes, with a violation at seed %d, play %j", async (width, bad, played) => {
  const done: number[] = [];
  const run = async (seed: number) => ({ report: { seed, violation: seed === bad ? {} : undefined } });
  const ran = await playSeeds<{ seed: number }>(standIn({ width, run }), { seed: 10, seeds: 4 }, (count) =>
    done.push(count),
  );
  expect([ran.map(({ report }) => report.seed), done]).toEqual([played, played.map((seed) => seed - 9)]);
});

test.each([
  [faultDoubts({ isArmed: true, faults: 0 }), "No fault happened"],
  [faultDoubts({ isArmed: true, faults: 1 }), undefined],
  [faultDoubts({ isArmed: false, faults: 0 }), undefined],
  [readingDoubts({ stored: 0, undisturbed: 0 }), "recorded no reading"],
  [readingDoubts({ stored: 7, undisturbed: 7 }), undefined],
  [readingDoubts({ stored: 1000, undisturbed: 4000 }), undefined],
  [readingDoubts({ stored: 999, undisturbed: 4000 }), "999 readings were stored, of about 4,000"],
  [operationDoubts({ ok: 0, all: 0 }), "No client finished"],
  [operationDoubts({ ok: 25, all: 100 }), undefined],
  [operationDoubts({ ok: 24, all: 100 }), "24 of 100 operations succeeded"],
])("a run is doubted without faults, or with under a quarter of its work done (%#)", (doubts, words) => {
  expect(doubts).toEqual(words === undefined ? [] : [expect.stringContaining(words)]);
});

test("the last twenty events are kept, with their times in seconds", () => {
  const events = new LastEvents();
  for (let count = 1; count <= 21; count += 1) events.add(count * 1500, "kill");
  expect([events.lines.length, events.lines[0]]).toEqual([20, "    3.000 s  kill"]);
});
