/** Which mutants a piece of source gives. */
import { expect, test } from "vitest";
import { mutantsOf, withMutant } from "../../scripts/mutants/operators.ts";

const mutated = (source: string): string[] =>
  mutantsOf("host/a.ts", source).map((mutant) => withMutant(source, mutant).replaceAll(/ +/g, " "));

test.each([
  [
    "let x = a < b && c === d",
    ["let x = a <= b && c === d", "let x = a < b || c === d", "let x = a < b && c !== d"],
  ],
  ["if (a) return", ["if (!(a)) return"]],
  ["if (a != b) return", ["if (a == b) return"]],
  ["return !a ? b : c", ["return a ? b : c"]],
  ["return a * 0xff_ff", ["return a / 0xff_ff", "return a * 0x10000"]],
  ["let x: f32 = 0.5", ["let x: f32 = (0.5 + 1.0)"]],
  ["return all.some(f) ?? true", ["return all.every(f) ?? true", "return all.some(f) ?? false"]],
  ["return min<u32>(a, b)", ["return max<u32>(a, b)"]],
  ["a += b; await f();", ["; await f();", "a -= b; await f();", "a += b; ;"]],
])("%s", (source, expected) => expect(mutated(source)).toEqual(expected));

test.each([
  "type A = 1 | true; // 1 + 2",
  "let a: Array<-1>",
  'throw new RangeError("At most " + (max - 1))',
  'this.#logger.warn("slow", { isLate: true })',
  `return \`It has \${count + 1} lines\``,
  'return "a" + b + c',
])("types and messages are left alone: %s", (source) => expect(mutated(source)).toEqual([]));

test("a mutant knows its line and column", () => {
  expect(mutantsOf("host/a.ts", "\n  return x + y;")).toMatchObject([
    { line: 2, column: 12, from: "+", to: "-" },
  ]);
});
