// @module-tag slow
/**
 * ECMAScript leaves the last bits of `Math.sin` and its relatives open. The guide says how far a board's
 * results can be from Node's. The fixture math.ts has the results that must be exact.
 */
import { expect, test } from "vitest";
import { IS_HUNT } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";

/** The distance that the guide states, in units in the last place. */
const ULPS_MAX = 4n;
const UNARY =
  "sin cos tan asin acos atan sinh cosh tanh asinh acosh atanh exp expm1 log log1p log2 log10 cbrt";
const CALLS = [
  ...UNARY.split(" ").map((name) => `Math.${name}(x)`),
  "Math.atan2(x, y)",
  "Math.abs(x) ** y",
  "x ** Math.round(y)",
];
/** Six values for each order of magnitude, of which half are negative. */
const SOURCE = `import { show } from "./show.ts";
function sweep(compute: (x: number, y: number) => number) {
  for (const scale of [1e-310, 1e-9, 0.01, 0.17, 0.6, 3.3, 117, 1e9, 1e300])
    show(...[-5.9, -3.1, -1.3, 1.1, 2.3, 5.7].map((n) => compute(n * scale, 17 / n)));
}
${CALLS.map((call, index) => `export function case${index}() { sweep((x, y) => ${call}); }`).join("\n")}`;

function ulpsBetween(one: number, other: number): bigint {
  const [first = 0n, second = 0n] = new BigUint64Array(Float64Array.of(one, other).buffer);
  return first > second ? first - second : second - first;
}

test("approximated functions are within 4 ulps of Node's", {
  timeout: 240_000,
}, async () => {
  // A draft has the same routines. The hunt checks that the Pico gives the same bits.
  using comparison = new Comparison(SOURCE, { isDraft: !IS_HUNT });
  const [inNode, onBoard] = [await comparison.inNode(), await comparison.onBoard("virtual")];
  const numbersOf = (lines: string[] = []): number[] =>
    lines.flatMap((line) => line.split(" | ").map(Number));
  for (const [index, call] of CALLS.entries()) {
    const [expected, actual] = [numbersOf(inNode[`case${index}`]), numbersOf(onBoard[`case${index}`])];
    expect(actual, call).toHaveLength(54);
    for (const [at, value] of expected.entries()) {
      const label = `${call}, value ${at}`;
      if (value === 0 || !Number.isFinite(value)) expect(actual[at], label).toBe(value);
      else expect(ulpsBetween(value, actual[at] as number), label).toBeLessThanOrEqual(ULPS_MAX);
    }
  }
  if (IS_HUNT) expect(await comparison.onBoard("pico")).toEqual(onBoard);
});
