/**
 * The front end picks an instruction by the ranges of its operands, such as a mask for the remainder of a number that
 * cannot be negative. A wrong pick changes a value silently. So each operator meets the edges of each range here.
 */
import { expect, test } from "vitest";
import { Comparison } from "../../support/typescript/compare.ts";

/** Each is an expression of `i`, which counts from 0 to 7. The front end can tell its range. */
const RANGES = {
  small: "i & 7",
  short: "65535 - (i & 7)",
  aroundZero: "(i & 7) - 5",
  signed: "(i + 2147483644) | 0",
  unsigned: "(i * 613566756) >>> 0",
  beyond32Bits: "((i & 7) - 3) * 4294967297",
};
const OPERATORS = ["+", "-", "*", "/", "%"];
const OPERANDS = ["4", "7", "-3", "((i & 3) + 1)"];
/** A result that is cut to 32 bits has code of its own. */
const shown = (result: string): string => `show("${result}", ${result}, (${result}) | 0);`;
const TURN = OPERATORS.flatMap((operator) => OPERANDS.map((right) => shown(`t ${operator} ${right}`)));

const SOURCE = Object.entries(RANGES).map(
  ([name, range]) => `export function ${name}() {
  for (let i = 0; i < 8; i += 1) {
    const t: number = ${range};
    ${TURN.join("\n")}
  }
}`,
);

test("each operator gives Node's result at the edges of each range", async () => {
  using comparison = new Comparison(['import { show } from "./show.ts";', ...SOURCE].join("\n"), {
    isDraft: true,
  });
  const expected = await comparison.inNode();
  expect(Object.values(expected).flat()).toHaveLength(8 * TURN.length * SOURCE.length);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
});
