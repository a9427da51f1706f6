/**
 * The front end concludes from a test which numbers a variable can hold, and then picks a smaller representation.
 * A wrong conclusion changes a value silently. So each test meets the edges of each range here, on both of its ways.
 */
import { expect, test } from "vitest";
import { Comparison } from "../../support/typescript/compare.ts";

/** Each is an expression of `i`, which counts from 0 to 7. The front end can tell its range. */
const RANGES = {
  whole: "(i & 7) + 1",
  wholeOrNan: "i === 0 ? NaN : i & 7",
  halves: "(i & 7) / 2 + 3",
  zeros: "i === 0 ? -0 : (i & 7) - 2",
  wide: "i === 0 ? -2147483648 : i === 1 ? 2147483647 : i & 7",
};
const CONDITIONS = [
  "t < 5",
  "t <= 5",
  "t > 5",
  "t >= 5",
  "t < 4.5",
  "t === 5",
  "t !== 0",
  "t",
  "t > 3 && t < 6",
];
const USES = "u, u < 5, u > 5, u === 5, u + 1, u - 1, -u, u * 2, u % 2, u >>> 0";

const SOURCE = Object.entries(RANGES).map(
  ([name, range]) => `export function ${name}() {
  for (let i = 0; i < 8; i += 1) {
${CONDITIONS.map(
  (condition) => `    {
      const t: number = ${range};
      if (${condition}) { const u: number = t; show("${condition}", ${USES}); }
      else { const u: number = t; show("not ${condition}", ${USES}); }
    }`,
).join("\n")}
  }
}`,
);

test("a number keeps its value on both ways of each test", async () => {
  using comparison = new Comparison(['import { show } from "./show.ts";', ...SOURCE].join("\n"), {
    isDraft: true,
  });
  const expected = await comparison.inNode();
  expect(Object.values(expected).flat()).toHaveLength(8 * CONDITIONS.length * SOURCE.length);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
});
