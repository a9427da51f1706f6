/** When a mutant counts as caught. The runs of the test files are scripted. */
import { expect, test } from "vitest";
import type { Mutant } from "../../scripts/mutants/operators.ts";
import { type Run, Trials } from "../../scripts/mutants/trial.ts";
import type { TestFile } from "../../scripts/testing/test-files.ts";

const MUTANT: Mutant = { file: "host/a.ts", line: 1, column: 1, start: 0, from: "+", to: "-" };
const FILES = ["a", "b", "c"].map((path): TestFile => ({ path, tags: [], needs: [], declaredTests: 1 }));

/** Each step is a run that must happen, such as "a clean passed 1": its file, its sort, its outcome and seconds. */
async function judged(trials: Trials, ...steps: string[]) {
  const verdict = await trials.judge(MUTANT, FILES, async (path, mutant) => {
    const [file, sort, outcome, seconds = 1] = steps.shift()?.split(" ") ?? [];
    expect([path, mutant === undefined ? "clean" : "mutated"]).toEqual([file, sort]);
    return { outcome: outcome as Run["outcome"], seconds: Number(seconds), reason: "" };
  });
  expect(steps).toEqual([]);
  return verdict.caughtBy?.test ?? verdict.passed;
}

test("the first failure ends the trial, and that file comes first for the next mutant", async () => {
  const trials = new Trials(60);
  expect(await judged(trials, "a mutated passed", "b mutated failed", "b clean passed")).toBe("b");
  expect(await judged(trials, "b mutated failed")).toBe("b");
});

test("a file that fails without the mutant catches nothing, and is not run again", async () => {
  const trials = new Trials(60);
  const others = ["b mutated passed", "c mutated passed"];
  expect(await judged(trials, "a mutated failed", "a clean failed", ...others)).toEqual(["b", "c"]);
  expect(await judged(trials, ...others)).toEqual(["b", "c"]);
  expect([...trials.unusable.keys()]).toEqual(["a"]);
});

test.each(["hung", "failed"])(
  "a run that has %s after a long time counts only if it does so again",
  async (outcome) => {
    const first = [`a mutated ${outcome} 14`, "a clean passed"];
    expect(await judged(new Trials(60), ...first, `a mutated ${outcome} 11`)).toBe("a");
    expect(
      await judged(new Trials(60), ...first, "a mutated passed", "b mutated passed", "c mutated passed"),
    ).toContain("c");
  },
);

test("no further file starts when the time for a mutant is used up", async () => {
  expect(await judged(new Trials(10), "a mutated passed 5", "b mutated passed 4")).toEqual(["a", "b"]);
});
