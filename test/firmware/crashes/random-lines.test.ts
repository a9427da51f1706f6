// @module-tag slow
/** The record of a random program's crash has the line that Node names, and no caller that Node's stack lacks. */
import { expect, test } from "vitest";
import { byTier, seedsByTier } from "../../support/tier.ts";
import { CrashingCases } from "../../support/typescript/crash-lines.ts";
import { crashModule } from "../../support/typescript/random-crashes.ts";

const PROGRAMS = byTier({ short: 4, hunt: 10 });
const FORMS = byTier({
  short: [
    ["pico", false],
    ["virtual", false],
  ] as const,
  hunt: [
    ["pico", false],
    ["virtual", false],
    ["virtual", true],
  ] as const,
});

test.each(seedsByTier({ short: 1, hunt: 6 }))(
  "the crashes of seed %i name Node's lines",
  { timeout: 300_000 },
  async (seed) => {
    const source = crashModule(PROGRAMS * seed, PROGRAMS);
    using cases = new CrashingCases(source, PROGRAMS);
    const stacks = cases.inNode();
    expect(stacks).toHaveLength(PROGRAMS);
    for (const [board, isDraft] of FORMS) {
      const records = await cases.onBoard(board, await cases.build(isDraft));
      expect(records.map(({ place }) => place)).toEqual(stacks.map(([line]) => `cases.ts:${line}`));
      for (const [at, { frames = [], calledAt }] of records.entries()) {
        const stack = stacks[at] as readonly number[];
        const lines = frames.flatMap(({ file, line = 0 }) => (file === "cases.ts" ? line : []));
        expect
          .soft(lines, `program ${at} on ${board}`)
          .toEqual([...new Set(stack)].filter((line) => lines.includes(line)));
        if (source.split("\n")[(stack[0] as number) - 1]?.includes("Assertion failed"))
          expect(calledAt).toBe(`cases.ts:${stack[1]}`);
      }
    }
  },
);
