/** Which numbers of a device are stored: against a plain set, and by hand. */
import { describe, expect, test } from "vitest";
import { accountedThrough, type StatedLoss } from "../../../../host/gateway/data/state/stated-losses.ts";
import {
  expectNumbers,
  MISSING_MAX,
  type StoredNumbers,
  storedThrough,
  storeNumbers,
} from "../../../../host/gateway/data/state/stored-numbers.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { seedsByTier } from "../../../support/tier.ts";

describe("stored numbers", () => {
  test("say the same as a set, in any order of arrival", () => {
    for (const seed of seedsByTier({ short: 60, hunt: 1200 })) {
      const random = seededRandom(seed);
      const numbers: StoredNumbers = [];
      const set = new Set<string>();
      for (let step = 0; step < 60; step += 1) {
        const boot = 1 + random.below(3);
        const from = 1 + random.below(40);
        const to = from + (random.chance(0.3) ? random.below(6) : 0);
        const all = Array.from({ length: to - from + 1 }, (_, at) => `${boot}.${from + at}`);
        const isNew = all.some((one) => !set.has(one));
        expect(storeNumbers(numbers, boot, [from, to])).toBe(isNew);
        for (const one of all) set.add(one);
        const before = { boot, seq: random.below(45) };
        let seq = before.seq;
        while (set.has(`${boot}.${seq + 1}`)) seq += 1;
        const through = storedThrough(numbers, before);
        if (through.boot === boot) expect(through.seq).toBe(seq);
        // On to a later boot only from the end of what is known of this one.
        else expect(set.has(`${boot}.${seq + 2}`)).toBe(false);
      }
    }
  });

  test("a hole is filled from either side, and from its middle", () => {
    const numbers: StoredNumbers = [];
    storeNumbers(numbers, 7, [1, 40]);
    expectNumbers(numbers, { boot: 7, seq: 50 });
    storeNumbers(numbers, 7, [51, 90]);
    expect(numbers).toEqual([{ boot: 7, to: 90, missing: [[41, 50]] }]);
    expect(storedThrough(numbers, { boot: 7, seq: 12 })).toEqual({ boot: 7, seq: 40 });
    expect(storedThrough(numbers, { boot: 7, seq: 50 })).toEqual({ boot: 7, seq: 90 });
    storeNumbers(numbers, 7, [45, 46]);
    expect(numbers[0]?.missing).toEqual([
      [41, 44],
      [47, 50],
    ]);
    storeNumbers(numbers, 7, [41, 50]);
    expect(numbers).toEqual([{ boot: 7, to: 90 }]);
  });

  test("a boot that is whole is passed when a later one is known, and none that is unknown", () => {
    const numbers: StoredNumbers = [
      { boot: 3, to: 10 },
      { boot: 4, to: 5, missing: [[2, 2]] },
    ];
    expect(storedThrough(numbers, { boot: 3, seq: 8 })).toEqual({ boot: 4, seq: 1 });
    expect(storedThrough(numbers, { boot: 2, seq: 1 })).toEqual({ boot: 2, seq: 1 });
    expect(storedThrough(numbers, { boot: 5, seq: 0 })).toEqual({ boot: 5, seq: 0 });
  });

  test("of very many holes the oldest are given up", () => {
    const numbers: StoredNumbers = [];
    for (let seq = 2; seq < 4 * MISSING_MAX; seq += 2) storeNumbers(numbers, 1, [seq, seq]);
    expect(numbers[0]?.missing).toHaveLength(MISSING_MAX);
    expect(storeNumbers(numbers, 1, [1, 1])).toBe(false);
  });
});

test.each<[string, StatedLoss[], number[]]>([
  ["no gap", [], [3, 4]],
  ["a gap that follows", [[3, 5, 3]], [4, 0]],
  ["a gap behind messages that are gone", [[3, 9, 3]], [3, 4]],
  ["a gap behind a gap that is gone", [[4, 1, 4]], [3, 4]],
])("what is accounted for after four messages of boot 3 and %s", (_, losses, [boot, seq]) => {
  expect(accountedThrough({ numbers: [{ boot: 3, to: 4 }], losses })).toEqual({ boot, seq });
});
