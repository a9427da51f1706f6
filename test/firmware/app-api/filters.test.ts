/** The apps' filters of readings. They are plain TypeScript, so they run here without the firmware's compiler. */
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";
import { transformSync } from "esbuild";
import { expect, test, vi } from "vitest";

type Filter = (value: number, isAfterGap: boolean) => number | undefined;

interface Filters {
  calibrate(points: readonly (readonly number[])[]): Filter;
  median(count: number): Filter;
  dropOutside(min: number, max: number): Filter;
  round(decimals: number): Filter;
  FilterChain: new (
    name: string,
    filters: readonly Filter[],
    maxDropped: number,
  ) => { apply(value: number): number | undefined; toleratesDrop(): boolean; noteFailure(): void };
}

const reportError = vi.fn();
const { calibrate, median, dropOutside, round, FilterChain } = loadFilters();
const through = (filter: Filter, values: readonly number[]) => values.map((value) => filter(value, false));

/** The module gets a stand-in for the SDK, which exists only on a board. */
function loadFilters(): Filters {
  const source = readFileSync(
    new URL("../../../firmware/typescript/app/filters.ts", import.meta.url),
    "utf8",
  );
  const { code } = transformSync(source, { loader: "ts", format: "cjs" });
  const module = { exports: {} };
  runInThisContext(`(module, require) => {${code}}`)(module, () => ({
    powersDown: () => false,
    reportError,
  }));
  return module.exports as Filters;
}

test("a calibration follows each of its lines, and continues the first and the last", () => {
  const filter = calibrate([
    [1, 10],
    [3, 20],
    [7, 60],
    [8, 0],
  ]);
  expect(through(filter, [0, 2, 3, 5, 7.5, 9])).toEqual([5, 15, 20, 40, 30, -60]);
  expect(
    through(
      calibrate([
        [0, 0],
        [1, 2],
      ]),
      [3],
    ),
  ).toEqual([6]);
  for (const measured of [[1], [1, 1], [1, 3, 2]])
    expect(() => calibrate(measured.map((value) => [value, 0]))).toThrow("two or more points");
});

test("the median of an even count is the mean of the middle two, and the oldest reading leaves first", () => {
  const filter = median(4);
  expect(through(filter, [8, 2, 100, 4, 1, 50])).toEqual([8, 5, 8, 6, 3, 27]);
  expect(filter(7, true)).toBe(7);
});

test("a window has 1 to 255 readings", () => {
  for (const count of [1, 255]) expect(through(median(count), [3])).toEqual([3]);
  for (const count of [0, 1.5, 256]) expect(() => median(count)).toThrow("from 1 to 255");
});

test("the limits themselves are inside", () => {
  expect(through(dropOutside(1, 2), [0.9, 1, 2, 2.1])).toEqual([undefined, 1, 2, undefined]);
  expect(through(dropOutside(1, 1), [1])).toEqual([1]);
  expect(() => dropOutside(2, 1)).toThrow("lower limit first");
});

test("rounding keeps 0 to 9 decimals, and gives no negative zero", () => {
  expect([0, 2, 9].map((decimals) => round(decimals)(1.126, false))).toEqual([1, 1.13, 1.126]);
  expect(round(0)(-0.1, false)).toBe(0);
  for (const decimals of [-1, 0.5, 10]) expect(() => round(decimals)).toThrow("from 0 to 9");
});

test("only drops in a row count towards the limit, which is reported once", () => {
  const chain = new FilterChain("level", [dropOutside(0, 9), (value) => 8 / value], 2);
  const results = [99, 0, 4, 99, 99, 99, 99].map((value) => chain.apply(value) ?? chain.toleratesDrop());
  expect(results).toEqual([true, true, 2, true, true, false, false]);
  expect(reportError).toHaveBeenCalledOnce();
  expect(new FilterChain("level", [], 0).apply(1)).toBe(1);
  for (const maxDropped of [-1, 0.5])
    expect(() => new FilterChain("level", [], maxDropped)).toThrow("maxDropped");
});

test.each([
  [2, 5],
  [3, 8],
  [4, 8],
])("after %i missed readings, the median of 2 and 8 is %i", (missed, expected) => {
  const dropping = new FilterChain("level", [dropOutside(0, 9), median(3)], 9);
  const failing = new FilterChain("level", [median(3)], 9);
  for (const chain of [dropping, failing]) chain.apply(2);
  for (let count = 0; count < missed; count += 1) {
    dropping.apply(99);
    failing.noteFailure();
  }
  expect([dropping.apply(8), failing.apply(8)]).toEqual([expected, expected]);
  expect(failing.apply(4)).toBe(missed < 3 ? 4 : 6);
});
