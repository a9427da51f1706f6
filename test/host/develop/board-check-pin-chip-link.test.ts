/** Where each check of a board draws the line between sound and faulty, and what it then reports. */
import { describe, expect, test } from "vitest";
import { type Check, type Outcome, readClock } from "../../../host/develop/board-check/check.ts";
import { json, markdown } from "../../../host/develop/board-check/check-report.ts";
import { runInTurn } from "../../../host/develop/board-check/check-sequence.ts";
import { CHIP_CHECKS } from "../../../host/develop/board-check/chip-checks.ts";
import { linkDown, linkUp } from "../../../host/develop/board-check/link-checks.ts";
import { pinChecks } from "../../../host/develop/board-check/pin-checks.ts";
import { PICO_WIRING, WIFI_WIRINGS } from "../../../host/develop/board-check/wiring.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { HastyClock } from "../../support/hasty-clock.ts";

type Args = Record<string, number>;

/** Returns a session whose board answers each command at once. A wait that fails takes its whole time. */
function sessionOf(answer: (name: string, args: Args) => number) {
  const clock = new HastyClock();
  const until = async (ms: number, holds: () => boolean): Promise<boolean> => {
    if (!holds()) clock.nowMs += ms;
    return holds();
  };
  const counts = { bytes: 1000, frames: 100, damaged: 5, repeated: 5 };
  return {
    clock,
    until,
    counts,
    lines: ["burst old"],
    hello: { boot: 4, reason: 0 },
    ask: async (name: string, args: Args) => answer(name, args),
  };
}

/** Returns what the check saw, or "sound", and then its figures. */
async function run(
  checks: readonly Pick<Check, "id" | "run">[],
  id: string,
  session: object,
  context: object = {},
) {
  const check = checks.find((one) => one.id === id) ?? expect.fail(id);
  const { finding, figures } = await check.run(Object({ session, isQuick: true, ask: () => {}, ...context }));
  return [finding?.saw ?? "sound", ...figures.map(({ value }) => Number(value.toFixed(2)))];
}

const twoIn = (first: number, second: number): number => first * 2 ** 26 + second;

describe("the pins", () => {
  // The six pins are bits. The four entries are for the first end low and high, and then for the second.
  test.each([
    ["sound", [0, 3, 0, 3], 0],
    ["sound", [4, 7, 4, 7], 4],
    ["sound", [1, 3, 0, 3], 0],
    ["GP14–GP17 stays high, also while a pin drives it low", [3, 3, 3, 3], 3],
    ["GP14–GP17 stays low, also while a pin drives it high", [0, 0, 0, 0], 0],
    ["the signal from GP17 (22) arrives at GP27 (32)", [0, 1, 0, 34], 0],
    ["no signal passes over GP14–GP17 in either direction", [0, 1, 0, 2], 0],
    ["GP17 (22) does not receive the signal from GP14 (19); the other direction works", [0, 0, 0, 3], 0],
    ["GP14–GP17 stays high after the pin stops driving it", [0, 3, 0, 3], 2],
  ])("%s, for the levels %j", async (saw, driven, after) => {
    const session = sessionOf(
      (_name, { index = 0, level = 0 }) => (driven[2 * index + level] ?? 0) + 64 * (index * level * after),
    );
    expect(await run(pinChecks(PICO_WIRING), "wire-first", session)).toEqual([saw]);
  });

  test("of an RP2350 may stay high, and each wire has its own two pins", async () => {
    const indexes: number[] = [];
    const session = sessionOf(
      (_name, { index = 0, level = 0 }) => indexes.push(index) && level * 65 * (3 << (index & 6)),
    );
    for (const id of ["wire-first", "wire-second", "wire-analog"])
      expect(await run(pinChecks(Object(WIFI_WIRINGS["pico2-w"])), id, session)).toEqual(["sound"]);
    expect([...new Set(indexes)]).toEqual([0, 1, 2, 3, 4, 5]);
  });

  test.each([
    ["pico-w", 1.9, 98.1, 2.9, true],
    ["pico-w", 2.1, 100, 0, false],
    ["pico-w", 0, 97.9, 0, false],
    ["pico-w", 0, 100, 3.1, false],
    ["esp32", 4.9, 70.1, 9.9, true],
    ["esp32", 5.1, 100, 0, false],
    ["esp32", 0, 100, 10.1, false],
  ])(
    "of %s read %d % to %d % with a noise of %d %, which is sound: %s",
    async (board, low, high, noise, isSound) => {
      const raw = (percent: number) => Math.round(percent * 655.35);
      const session = sessionOf((_name, { duty }) =>
        duty === 0 ? twoIn(raw(low), 0) : twoIn(duty === 65_535 ? raw(high) : 0, raw(noise)),
      );
      const [saw, ...figures] = await run(pinChecks(Object(WIFI_WIRINGS[board])), "analog", session);
      expect([saw === "sound", figures]).toEqual([isSound, [low, high, noise]]);
    },
  );

  test.each([
    ["pico-w", 2.9, "sound"],
    ["pico-w", 3.1, "25.0 %, 46.9 %, 75.0 % of the high level"],
    ["esp32", 14.9, "sound"],
    ["esp32", 15.1, "25.0 %, 34.9 %, 75.0 % of the high level"],
  ])("of %s miss a duty by %d %", async (board, off, saw) => {
    const session = sessionOf((_name, { duty = 0 }) =>
      twoIn(Math.round(0.8 * (duty - (duty === 32_768 ? off * 655.35 : 0))), 0),
    );
    expect(await run(pinChecks(Object(WIFI_WIRINGS[board])), "pwm", session)).toEqual([saw, off]);
  });
});

describe("the chip", () => {
  test.each([
    ["memory", twoIn(0, 2500), ["sound", 2.5]],
    ["memory", twoIn(1, 0), ["1 words were read back with a different value", 0]],
    ["flash", 4000, ["sound", 4]],
    ["flash", 4100, ["4.1 ms", 4.1]],
  ])("has its %s judged by the answer %i", async (id, answer, result) => {
    expect(
      await run(
        CHIP_CHECKS,
        id,
        sessionOf(() => answer),
      ),
    ).toEqual(result);
  });

  test.each([
    [ERRORS.APP_TRAP.number, "sound"],
    [0, "code 0"],
  ])("must report a trap, and then answer again: %i", async (code, saw) => {
    const session = {
      ...sessionOf((): number => (session.clock.nowMs += 7)),
      command: async () => ({ code }),
    };
    session.clock.nowMs = 100;
    expect(await run(CHIP_CHECKS, "trap", session)).toEqual([saw, 7]);
  });

  // The round trips differ by 2 ms, and an adapter adds one, which is 300 ppm of ten seconds.
  test.each([
    [true, 799, ["sound", 799, 300]],
    [true, 801, ["0.080 % too fast, within 0.030 %", 801, 300]],
    [true, -801, ["0.080 % too slow, within 0.030 %", -801, 300]],
    [false, 524, ["sound", 524, 25]],
  ])("in a quick check (%s) has a clock that is off by %i ppm", async (isQuick, ppm, result) => {
    const session = sessionOf((): number => 77 + (session.clock.nowMs - 50) * (1000 + ppm / 1000));
    session.clock.nowMs = 60;
    expect(
      await run(CHIP_CHECKS, "crystal", session, {
        isQuick,
        began: { hostMs: 50, boardUs: 77, roundTripMs: 2 },
      }),
    ).toEqual(result);
  });

  test("has its clock read twelve times, and the first of the quickest answers counts", async () => {
    const trips = [9, 4, 4, 9, 9, 9, 9, 9, 9, 9, 9, 9, 1];
    const session = sessionOf((): number => (session.clock.nowMs += trips.shift() ?? 0));
    expect([await readClock(Object(session)), trips]).toEqual([
      { boardUs: 13, hostMs: 11, roundTripMs: 4 },
      [1],
    ]);
  });

  test.each([
    ["watchdog", { boot: 5, reason: 2 }, ["sound", 0]],
    ["watchdog", { boot: 6, reason: 2 }, ["boot 6 after 4, by watchdog", 0]],
    ["watchdog", { boot: 5, reason: 0 }, ["boot 5 after 4, by power-on", 0]],
    ["watchdog", { boot: 4, reason: 0 }, ["no restart", 20]],
    ["power-cycle", { boot: 5, reason: 0 }, ["sound"]],
  ])("after the %s says hello with %j", async (id, hello, result) => {
    const begun: unknown[] = [];
    const base = sessionOf(() => 0);
    const session = {
      ...base,
      tell: (...args: unknown[]) => begun.push(args),
      until: (ms: number, holds: () => boolean) =>
        base.until(ms, () => Boolean(Object.assign(session, { hello })) && holds()),
    };
    session.clock.nowMs = 100;
    expect(await run(CHIP_CHECKS, id, session, { ask: (text: string) => begun.push(text) })).toEqual(result);
    expect(begun).toEqual([id === "watchdog" ? ["fail", { hang: 1 }] : expect.stringContaining("Unplug")]);
  });
});

describe("the link", () => {
  test.each([
    [true, 499, 1, 16, ["sound", 4, 1]],
    [true, 498, 1, 16, ["1 of 499 frames damaged, 0 lines missing", 4, 1]],
    [true, 48, 0, 15, ["0 of 48 frames damaged, 3 lines missing", 0.1, 0]],
    [false, 1, 0, 15, ["0 of 1 frames damaged, 40 lines missing", 0.1, 0]],
  ])(
    "from the board (quick: %s) has %i whole and %i damaged frames, and %i lines a burst",
    async (isQuick, whole, damaged, lines, result) => {
      const session = sessionOf((): number => {
        session.clock.nowMs += 250;
        session.counts = {
          ...session.counts,
          bytes: session.counts.bytes + 1000,
          frames: 100 + whole,
          damaged: 5 + damaged,
        };
        return session.lines.push("other", ...Array(lines).fill("burst x"));
      });
      session.clock.nowMs = 100;
      expect(await run([linkUp], "link-up", session, { isQuick })).toEqual(result);
    },
  );

  test.each([
    [true, 0, ["sound", 8, 0]],
    [true, 1, ["1 of 15 frames had to be sent again", 8, 1]],
    [false, 3, ["sound", 76, 3]],
    [false, 4, ["4 of 150 frames had to be sent again", 76, 4]],
  ])("to the board (quick: %s) repeats %i frames", async (isQuick, repeated, result) => {
    let tripMs = isQuick ? 15 : 150;
    const session = sessionOf((_name, args): number => {
      session.counts.repeated = 5 + repeated;
      session.clock.nowMs += Object.keys(args).length === 7 ? tripMs-- : 0;
      return 0;
    });
    expect(await run([linkDown], "link-down", session, { isQuick })).toEqual(result);
  });
});

describe("the sequence of checks", () => {
  const finding = (saw: string) => ({ saw, expected: "better", causes: [] });
  let boots = 1;
  const check = (id: string, more: object = {}, outcome: () => Partial<Outcome> = () => ({})) => ({
    id,
    title: id,
    run: async () => ({ figures: [], ...outcome() }),
    ...more,
  });
  const restart = () => {
    boots += 1;
    return {};
  };
  async function statesOf(
    checks: readonly ReturnType<typeof check>[],
    options: object = {},
    greeting?: string,
  ) {
    const [session, heard] = [sessionOf((): number => (session.clock.nowMs += 250)), [] as string[]];
    boots = 0;
    session.clock.nowMs = 100;
    const greet = async () => restart() && (greeting === undefined ? undefined : finding(greeting));
    const explainError = async () => ({ figures: [], finding: finding("silence"), isOver: true });
    const plan = {
      session,
      checks,
      greet,
      countBoots: () => boots,
      explainError,
      explainRestart: () => finding("restart"),
    };
    const listeners = { onStart: () => heard.push("start"), onResult: () => heard.push("end") };
    const { results, isPassed, seconds } = await runInTurn(
      Object(plan),
      Object({ ...listeners, ...options }),
    );
    expect(heard.filter((one) => one === "end")).toHaveLength(results.length);
    expect([heard[0], seconds]).toEqual(["start", greeting ? 0 : 3]);
    return [isPassed, ...results.map(({ id, state, finding: found }) => `${id} ${found?.saw ?? state}`)];
  }

  test("leaves out long checks when it is quick, and a power cut unless it is asked for", async () => {
    const checks = [
      check("long", { isLong: true, restarts: true }, restart),
      check("cut", { isAskedFor: true, needs: "hello" }),
    ];
    expect(await statesOf(checks)).toEqual([true, "hello passed", "long passed"]);
    expect(await statesOf(checks, { isQuick: true, withPowerCycle: true })).toEqual([
      true,
      "hello passed",
      "cut passed",
    ]);
  });

  test("goes on after a fault, except with the checks that need it", async () => {
    const checks = [
      check("a", {}, () => ({ finding: finding("fault") })),
      check("b", { needs: "a" }),
      check("c"),
    ];
    expect(await statesOf(checks)).toEqual([false, "hello passed", "a fault", "b not run", "c passed"]);
  });

  test("ends when the board is not there, restarts by itself or falls silent", async () => {
    expect(await statesOf([check("a")], {}, "nothing")).toEqual([false, "hello nothing", "a not run"]);
    expect(await statesOf([check("a", {}, restart), check("b")])).toEqual([
      false,
      "hello passed",
      "a restart",
      "b not run",
    ]);
    expect(await statesOf([check("a", {}, () => expect.fail()), check("b")])).toEqual([
      false,
      "hello passed",
      "a silence",
      "b not run",
    ]);
  });

  test("is reported as a table, with the emulator's figures only for a Pico", () => {
    const figures = [0, 99.94, -1234.5].map((value) => ({ name: "n", value, unit: value ? "ms" : "" }));
    const results = [
      { id: "a", title: "A", state: "passed", figures },
      {
        id: "flash",
        title: "B",
        state: "failed",
        figures: [{ name: "time", value: 5, unit: "ms" }],
        finding: finding("fault"),
      },
      { id: "c", title: "C", state: "not run", figures: [] },
    ];
    const report = Object({ results, seconds: 2.6, hello: { board: "pico", app: "check", version: "1" } });
    const versions = { tardigrade: "1", node: "2", system: "x" };
    expect(
      markdown({ ...report, hello: undefined, wifiBoard: "esp32" }, versions)
        .split("\n")
        .filter(Boolean),
    ).toEqual([
      "### Board check of esp32: 1 of 3 passed",
      expect.stringContaining("no hello; Node 2, x; 3 s"),
      "| check | result | figures |",
      "|---|---|---|",
      "| A | passed | n 0, n 99.9 ms, n -1235 ms |",
      "| B | **failed** | time 5 ms |",
      "| C | not run |  |",
      "**B**: saw fault; expected better.",
    ]);
    expect(markdown(report, versions)).toMatch(
      /board pico, app check 1.*emulated Pico \|.*time 5 ms \| [\d.]+ \|/s,
    );
    expect(json(report, versions)).toMatchObject({
      board: "pico",
      seconds: 3,
      checks: [{}, { emulated: { time: expect.any(Number) } }, {}],
    });
    expect(json({ ...report, wifiBoard: "esp32" }, versions)).toMatchObject({
      wifiBoard: "esp32",
      checks: [{}, { emulated: expect.not.objectContaining({ time: expect.anything() }) }, {}],
    });
  });
});
