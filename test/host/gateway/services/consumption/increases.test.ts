/** How the falls and jumps of a meter are explained. */
import { expect, test } from "vitest";
import { finish } from "../../../../../host/core/steps.ts";
import { increasesOf } from "../../../../../host/gateway/services/consumption/increases.ts";
import type { Sample } from "../../../../../host/gateway/services/consumption/pace.ts";
import { range } from "../../../../support/small-fakes.ts";

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
interface Options {
  kind?: "counter" | "total";
  wrapsAt?: number;
  stepMs?: number;
  midnightAt?: number;
  enteredAt?: number;
  from?: number;
  lead?: number;
}

/**
 * The meter rises by 1 in each of `lead` steps up to `from`, and then has the values. The result has the amounts
 * from there on. The marks are r for a reset, ? for unknown, ~ for uncertain, j for a jump, and a glitch in brackets.
 */
function explain(values: number[], options: Options = {}): string {
  const {
    kind = "counter",
    wrapsAt,
    stepMs = HOUR,
    midnightAt = -99,
    enteredAt,
    from = 1000,
    lead = 40,
  } = options;
  const samples = [...range(lead + 1, from - lead), ...values].map(
    (value, at): Sample => ({ timeMs: (at - lead) * stepMs, value, isEntered: at - lead === enteredAt }),
  );
  const dayStartOf = (ms: number) => (ms >= midnightAt * stepMs ? midnightAt * stepMs : -999 * DAY);
  const increases = finish(increasesOf(samples, { kind, ...(wrapsAt && { wrapsAt }) }, dayStartOf));
  expect(increases.slice(1).map(({ fromMs }) => fromMs)).toEqual(
    increases.slice(0, -1).map(({ toMs }) => toMs),
  );
  return increases
    .filter(({ toMs }) => toMs > 0)
    .map(({ amount, isReset, isUnknown, isUncertain, jump, glitch }) =>
      [
        amount,
        isReset && "r",
        isUnknown && "?",
        isUncertain && "~",
        jump && "j",
        glitch && `(${glitch.value})`,
      ]
        .map((part) => (part === 0 ? 0 : part || ""))
        .join(""),
    )
    .join(" ");
}
const repeat = (value: number, count: number) => range(count).map(() => value);
const ones = (count: number) => repeat(1, count).join(" ");
const FAST = { stepMs: MINUTE, from: 100_000 };

test.each<[string, number[], Options, string]>([
  ["a dip to zero", [0, 0, 1003, 1004], {}, "3(0) 1"],
  ["a dip that stays high", [999, 1002], {}, "2(999)"],
  ["jitter", [999.5, 1002], {}, "2"],
  ["jitter at the end", [999.5, 999.5], {}, "0"],
  ["jitter that climbs for minutes", [99_990, 99_991, 99_992, 99_993, 100_001], FAST, "1"],
  ["jitter of a day", [999.25, ...repeat(999.5, 23), 1001], {}, "1"],
  ["longer jitter", [999.25, ...repeat(999.5, 24), 1001], {}, "1~"],
  ["a dip of a day in which the meter counts", [500, ...repeat(501, 23), 1025], {}, "25(500)"],
  ["a longer dip in which it counts", [500, ...repeat(501, 24), 1026], {}, "26~(500)"],
  ["a longer dip in which it stands", [...repeat(500, 25), 1026], {}, "26(500)"],
  ["a spike", [5000, 1002, 1003], {}, "2(5000) 1"],
  ["a spike that counts on", [5000, 5001, 1003], {}, "3(5000)"],
  ["a small spike", [1010, 1002, 1003, 1004], {}, "2(1010) 1 1"],
  ["a spike with jitter after it", [5000, 999.5, 1003], {}, "3(5000)"],
  ["a spike of a day", [...repeat(5000, 24), 1025], {}, "25(5000)"],
  ["a longer spike", [...repeat(5000, 25), 1026], {}, "26~(5000)"],
  ["a spike after which much is missing", [5000, 1016], {}, "16~(5000)"],
  ["a spike after which less is missing", [5000, 1015], {}, "15(5000)"],
  ["a spike and then a dip", [5000, 0, 1003, 1004], {}, "3(5000) 1"],
  ["a spike and then a shallow dip", [5000, 980, 1003, 1004], {}, "3~(5000) 1"],
  ["a dip and then a spike", [0, 5000, 1003, 1004], {}, "3(0) 1"],
  ["two spikes", [5000, 1002, 1003, 5000, 1005], {}, "2(5000) 1 2(5000)"],
  ["two dips", [0, 1002, 1003, 0, 1005], {}, "2(0) 1 2(0)"],
  ["an entered high reading", [5000, 1002, 1003], { enteredAt: 1 }, "4000 0r? 1"],
  ["an entered low reading", [500, 1002], { enteredAt: 1 }, "0r? 502~j"],
  ["a replacement", [500, 501], {}, "0r? 1"],
  ["a reset within an hour", [7, 8], {}, "7r? 1"],
  ["a value too high for a reset", [8, 9], {}, "0r? 1"],
  ["a reset within a minute", [3, 4], FAST, "3r 1"],
  ["a new meter that may not have begun at zero", [4, 5], FAST, "4r? 1"],
  ["a reset within a quarter of an hour", [1, 2], { stepMs: 15 * MINUTE }, "1r 1"],
  ["a reset after a longer pause", [1, 2], { stepMs: 16 * MINUTE }, "1r? 1"],
  ["a fall to just under a tenth", [49, 50], { stepMs: MINUTE, from: 500 }, "49r? 1"],
  ["a fall to a tenth", [50, 51], { stepMs: MINUTE, from: 500 }, "0r? 1"],
  ["a reset at midnight", [1, 2], { ...FAST, midnightAt: 0.5 }, "0 1r 1"],
  ["a reset at midnight after a gap", [1, 2], { midnightAt: 0.5 }, "0? 1r? 1"],
  ["a daily counter's reset at midnight", [1, 2], { from: 20, lead: 20, midnightAt: 0.5 }, "0? 1r 1"],
  ["a daily counter's fall below nine tenths", [17, 17], { from: 20, lead: 20 }, "17r?~j 0"],
  ["a daily counter's fall to nine tenths", [18, 18], { from: 20, lead: 20 }, "0r? 0"],
  ["the same fall after two days", [7, 7], { from: 48, lead: 48 }, "7r? 0"],
  ["the same fall after more than two days", [7, 7], { from: 49, lead: 49 }, "0r? 0"],
  ["a wrap", [1, 2], { wrapsAt: 1001 }, "2r 1"],
  ["a wrap from the highest value", [1, 2], { wrapsAt: 1000 }, "1r 1"],
  ["a fall from above the wrap", [1, 2], { wrapsAt: 999 }, "1r? 1"],
  ["a wrap with an unlikely amount", [7, 8], { wrapsAt: 1001 }, "8r~ 1"],
  ["a fall that is too early for a wrap", [1, 2], { wrapsAt: 1400 }, "1r? 1"],
  ["a wrap to one zero", [0, 1, 2], { wrapsAt: 1001 }, "1r 1 1"],
  ["a wrap to several zeros", [0, 0, 1, 2], { wrapsAt: 1001 }, "1r~ 0~ 1~ 1"],
  ["a step from a long zero", [0, 0, 1, 2], {}, "0r? 0 1 1"],
  ["a leap from a long zero", [0, 0, 2, 3], {}, "0r?~ 0~ 2~ 1"],
  ["a leap from one zero", [0, 2, 3], {}, "0r? 2 1"],
  ["zeros at the end", [0, 0], FAST, "0r? 0?"],
  ["zeros at the end after a low value", [0, 0], { stepMs: MINUTE }, "0r 0"],
  [
    "a new meter that passes the old one",
    [...range(25, 1), 35, 36],
    { from: 30, lead: 15 },
    `1r? ${ones(24)} 10~j 1`,
  ],
  ["a spike in the climb after a reset", [...range(6, 1), 1000, 8, 9], {}, "1r? 1 1 1 1 1 2(1000) 1"],
  ["a rain gauge that reaches its old value in a step", [0, 0, 5, 6], { from: 5, lead: 5 }, "0r?~ 0~ 5~ 1"],
  ["a rain gauge's brief dip", [0, 6, 7], { from: 5, lead: 5 }, "1(0) 1"],
  ["a rain gauge's reset at midnight", [0, 5, 6], { from: 5, lead: 5, midnightAt: 0.5 }, "0? 0r 5 1"],
  ["a daily counter's long dip", [0, 0, 23], { from: 20, lead: 20 }, "3~(0)"],
  ["a step of nine times the usual", [1009, 1010], {}, "9 1"],
  ["a step of ten times", [1010, 1011], {}, "10~j 1"],
  ["a step of 999 times", [1999, 2000], {}, "999~j 1"],
  ["a lone step of 1,000 times", [2000, 2010], {}, "0~j 10~j"],
  ["a step of 1,000 times with another after it", [2000, 2011], {}, "1000~j 11~j"],
  ["two steps of 10,000 times", [11_000, 21_000], {}, "0~j 0~j"],
  ["a large step among few", [1099], { lead: 8 }, "99"],
  ["a larger step among few", [1100], { lead: 8 }, "100~j"],
  ["a large step among ten", [1099], { lead: 9 }, "99~j"],
  ["large steps that come often", [1050, 1100, 1150, 1200, 1250], {}, "50 50 50 50 50"],
  ["large steps that come less often", [1050, 1100, 1150, 1200], {}, "50~j 50~j 50~j 50~j"],
  ["two jumps within a day", [1050, 1051, 1052, 1102, 1103], {}, "50~j 1~ 1~ 50~j 1"],
  ["two jumps a day apart", [...range(25, 1050), 1124], {}, `50~j ${ones(24)} 50~j`],
  ["zeros after a doubted reset", [70, 0, 0, 3, 4], { from: 20, lead: 20 }, "50~j 0r?~ 0~ 3~ 1"],
  ["a reset soon after a jump", [1050, 1051, 500, 501, 200], {}, "50~j 1~ 0r?~ 1 0r?"],
  [
    "zeros before the first true reading",
    [0, ...range(12, 5000)],
    { from: 0, lead: 0 },
    `0? 0?(0) ${ones(11)}`,
  ],
  ["a small first reading", range(12, 8), { from: 0, lead: 0 }, `8~j ${ones(11)}`],
])("a counter has %s", (_, values, options, wanted) => {
  expect(explain(values, options)).toBe(wanted);
});

test.each<[string, number[], Options, string]>([
  ["a fall", [998, 995], {}, "-2 -3"],
  ["a zero", [0, 0, 1003], {}, "3(0)"],
  ["a zero near its course", [0, 51], { from: 50 }, "1(0)"],
  ["a small excursion", [1009, 1000], {}, "9 -9"],
  ["an excursion of 100 times the usual", [1100, 1002], {}, "2(1100)"],
  ["an excursion that does not quite return", [1100, 1010], {}, "100~j -90~j"],
  ["an excursion after which much is missing", [5000, 1016], {}, "16~(5000)"],
  ["an excursion in which it counts alike", [5000, 5002, 1003], {}, "3(5000)"],
  ["an excursion in which it counts otherwise", [5000, 4994, 1003], {}, "3~(5000)"],
  ["an excursion of a day", [...repeat(5000, 24), 1001], {}, "1(5000)"],
  ["a longer excursion", [...repeat(5000, 25), 1001], {}, "1~(5000)"],
  ["a longer zero", [...repeat(0, 25), 1001], {}, "1(0)"],
  ["an entered excursion", [1500, 1002], { enteredAt: 1 }, "500 -498~j"],
  ["a course through zero", [0, -1, 1], { from: 1, lead: 10 }, "-1 -1 2"],
])("a total has %s", (_, values, options, wanted) => {
  expect(explain(values, { kind: "total", ...options })).toBe(wanted);
});

test("high readings within a dip are left out without a mark for a day at most", () => {
  expect(explain([0, ...range(24, 5000), 1030])).toBe("30(0)");
  expect(explain([0, ...range(25, 5000), 1030])).toContain("~");
});

test("a declared restart has its own amount, and zeros after it are true", () => {
  const samples: Sample[] = [...range(12, 1000), 0, 0].map((value, at) => ({
    timeMs: at * HOUR,
    value,
    ...(at === 12 && { restart: { amount: 0.5 } }),
  }));
  expect(finish(increasesOf(samples, { kind: "counter" }, () => 0)).slice(-2)).toEqual([
    { fromMs: 11 * HOUR, toMs: 12 * HOUR, amount: 0.5, isReset: true, end: samples[12] },
    { fromMs: 12 * HOUR, toMs: 13 * HOUR, amount: 0, end: samples[13] },
  ]);
});
