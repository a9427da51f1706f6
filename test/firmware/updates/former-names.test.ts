/** The build refuses a `wasNamed` under which the board would find one of the app's present values. */
import { expect, test } from "vitest";
import { formerProblemsOf } from "../../../boards/toolchain/rehearsal/needs.ts";
import type { SavedDeclaration } from "../../../protocols/release-needs.ts";

const NUMBER = { kind: "setting", type: "number" } as const;
const problemsOf = (...saved: SavedDeclaration[]) => formerProblemsOf({ pins: [], saved });

test("a group may take the name of a former setting, but only its own fields can take that value over", () => {
  const field = { ...NUMBER, name: "bandLow", group: "band", wasNamed: "band" };
  expect(problemsOf(field, { ...NUMBER, name: "other" })).toEqual([]);
  expect(problemsOf(field, { ...NUMBER, name: "width", wasNamed: "band" })).toEqual([
    expect.stringMatching(/^width has .* still declares band/),
  ]);
});
