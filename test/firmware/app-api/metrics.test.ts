// @module-tag slow
// @module-tag checked
/** Readings are filtered and sent, and controllers follow them or go safe. */
import { expect, test } from "vitest";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const METRICS = {
  plain: "{}",
  calibrated: "{ filters: [calibrate([[0, 1], [10, 21], [20, 26]])] }",
  median: "{ filters: [median(3)] }",
  average: "{ filters: [dropOutside(0, 100), average(2)] }",
  outliers: "{ filters: [dropOutliers(3, 1)] }",
  own: "{ filters: [(value) => 1 / value, round(2)] }",
  changes: "{ sendOnChange: 0.1 }",
  sparse: "{ sendEveryMs: 2500 }",
  room: "{ filters: [dropOutside(0, 100)] }",
};
const FAILED = undefined;

const app = await collectingDraft(
  apiAppWriter()(`
const metrics = [${Object.entries(METRICS).map(([name, options]) => `metric("${name}", "", ${options})`)}];
const wanted = state("wanted", 20, { isSettable: true });
const [heater, cooler] = [new Output(2), new Output(3)];
const [valve, fan] = [new Pwm(6, { hz: 1000 }), new Pwm(8)];
export function setup() {
  const [input, timeoutMs] = [metrics[8], 10_000];
  const target = () => (wanted.value === 0 ? undefined : wanted.value === 1 ? NaN : wanted.value);
  const both = { target, timeoutMs };
  twoPointControl(input, heater, { ...both, effect: "raises", below: 1, above: 2 });
  twoPointControl(input, cooler, { ...both, effect: "lowers", below: 1, above: 2, safeLevel: true });
  pidControl(input, valve, { ...both, effect: "raises", kp: 0.1, ki: 0.02 });
  pidControl(input, fan, { ...both, effect: "lowers", kp: 0.1, kd: 0.2, safeLevel: 0.5 });
  command("feed", {
    at: { type: "number", min: 0, max: 8 },
    value: { type: "number", min: -999, max: 999, isOptional: true },
  }, ({ at, value }) => metrics[at].record(value === 999 ? NaN : value));
  const relay = new Switch("relay", 14, { offLevel: "low", minOnMs: 4500 });
  twoPointControl(input, relay, { ...both, effect: "raises", below: 1, above: 2 });
  command("value", {}, () => input.value ?? -1);
}`),
);

async function start(name: keyof typeof METRICS = "room") {
  const run = await app.start();
  const at = Object.keys(METRICS).indexOf(name);
  return {
    ...run,
    /** Records one value a second. */
    feed: async (...values: (number | undefined)[]) => {
      for (const value of values) {
        const endMs = run.clock.nowMs + 1000;
        await run.gateway.command("feed", value === FAILED ? { at } : { at, value });
        await run.clock.advance(endMs - run.clock.nowMs);
      }
    },
    levels: () => {
      const duty = (pin: number) => Number((run.board.pin(pin) / 65_535).toFixed(3));
      return { heater: run.board.pin(2), cooler: run.board.pin(3), valve: duty(6), fan: duty(8) };
    },
  };
}

test.each([
  ["plain", [1, FAILED, 999, 1], [1, 1]],
  ["calibrated", [-1, 5, 10, 12, 30], [-1, 11, 21, 22, 31]],
  ["median", [20, 22, 85, 21.3, FAILED, FAILED, 0], [20, 21, 22, 22, 21.3]],
  ["median", [20, 20, FAILED, FAILED, FAILED, 5, 7], [20, 20, 5, 6]],
  ["average", [2, 4, 101, 8, -1, -1, -1, 50], [2, 3, 6, 50]],
  ["outliers", [5, 5, 5, 6.5, 5, 5, 5, 5.9, 5, 5, 40, 40, 40], [5, 5, 5, 5, 5, 5, 5.9, 5, 5, 40]],
  ["own", [3, 0, -900], [0.33, 0]],
  ["changes", [20.1, 20.15, 20.2, 20.2, 20], [20.1, 20.2, 20]],
  ["sparse", [1, 2, 3, 4, 5, 6], [1, 4, 6]],
] as const)("the metric %s gets %j, and sends %j", async (name, given, sent) => {
  const { feed, clock, gateway } = await start(name);
  await feed(...given);
  await clock.advance("200ms");
  expect(gateway.values(name)).toEqual(sent);
});

test("an unchanged value is sent again after five minutes", async () => {
  const { feed, clock, gateway } = await start("changes");
  await feed(1, 1);
  await clock.advance("5m");
  await feed(1, 1);
  expect(gateway.values("changes")).toEqual([1, 1]);
});

test("two-point control switches at its points, and holds between them", async () => {
  const { feed, levels } = await start();
  for (const [value, heater] of [
    [19, 1],
    [21.9, 1],
    [22, 0],
    [19.1, 0],
    [19, 1],
  ] as const) {
    await feed(value);
    expect(levels(), `at ${value}`).toMatchObject({ heater, cooler: 1 - heater });
  }
});

const SAFE = { heater: 0, cooler: 1, valve: 0, fan: 0.5 };
const OFF = { heater: 0, cooler: 0, valve: 0, fan: 0 };

test("outputs are safe at the start, after a failure, and when no reading passes the filters", async () => {
  const { feed, levels, clock, gateway } = await start();
  expect(levels()).toEqual(SAFE);
  await feed(15, 15, FAILED);
  expect(levels()).toEqual(SAFE);
  await feed(15, ...Array(5).fill(500));
  await clock.advance("3s");
  expect([levels(), gateway.errors()]).toEqual([{ ...OFF, heater: 1, valve: 0.6 }, []]);
  await clock.advance("1.1s");
  expect([levels(), gateway.errors()[0]]).toEqual([SAFE, "PART_MISSING"]);
  await feed(15);
  expect(levels()).toEqual({ ...OFF, heater: 1, valve: 0.5 });
});

test("the sixth dropped reading in a row is a failure, which is reported once", async () => {
  const { feed, levels, gateway } = await start();
  const five = Array(5).fill(500);
  await feed(14, ...five, 15, ...five);
  expect([await gateway.command("value"), levels().heater, gateway.errors()]).toEqual([15, 1, []]);
  await feed(500);
  expect([await gateway.command("value"), levels()]).toEqual([-1, SAFE]);
  await feed(...five, 16);
  expect([await gateway.command("value"), levels().heater, gateway.errors()]).toEqual([16, 1, ["PART_DATA"]]);
});

test.each([0, 1])(
  "without a usable target, outputs are off even if the input is silent (%i)",
  async (wanted) => {
    const { feed, levels, clock, gateway } = await start();
    await clock.advance("15s");
    await gateway.setDesired({ wanted });
    await clock.advance("10s");
    expect(levels()).toEqual(OFF);
    await feed(50);
    expect(levels()).toEqual(OFF);
  },
);

test("the integral does not wind up, and a new target causes no kick", async () => {
  const { feed, levels, gateway } = await start();
  await feed(...Array(20).fill(12), 20);
  expect(levels().valve).toBe(0.2);
  await feed(21);
  expect(levels().fan).toBe(0.3);
  await gateway.setDesired({ wanted: 19 });
  await feed(21);
  expect(levels().fan).toBe(0.2);
});

test("PID control brings a room that loses heat to its target", async () => {
  const { feed, levels } = await start();
  let celsius = 5;
  for (let second = 0; second < 100; second += 1) {
    await feed(celsius);
    celsius += (5 + 25 * levels().valve - celsius) / 10;
  }
  expect(celsius).toBeCloseTo(20, 1);
});

test.each([
  ["delays an early off", [0, 50, 20, 20, 20], "11110"],
  ["drops that off at a later on", [0, 50, 0, 20, 20, 50], "111110"],
  ["does not hold up a safe level", [0, FAILED, 0, 50, 20, 20, 20], "1011110"],
])("a relay's minOnMs %s", async (_, values, expected) => {
  const { feed, board } = await start();
  let levels = "";
  for (const value of values) {
    await feed(value);
    levels += Math.sign(board.pin(14));
  }
  expect(levels).toBe(expected);
});
