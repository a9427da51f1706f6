/** The build refuses a `wasNamed` under which the board would find one of the app's present values. */
import { expect, test } from "vitest";
import { formerProblemsOf } from "../../../boards/toolchain/rehearsal/needs.ts";
import type { SavedDeclaration } from "../../../protocols/release-needs.ts";

const NUMBER = { kind: "setting", type: "number" } as const;
const problemsOf = (...saved: SavedDeclaration[]) => formerProblemsOf({ pins: [], saved });

test("a value takes over only a name that no value of its kind still has", () => {
  const width = { ...NUMBER, name: "width", wasNamed: "band" };
  expect(problemsOf(width, { ...NUMBER, name: "band", kind: "total" })).toEqual([]);
  expect(problemsOf(width, { ...NUMBER, name: "band" })).toEqual([
    expect.stringMatching(/^width has .* still declares band/),
  ]);
});
