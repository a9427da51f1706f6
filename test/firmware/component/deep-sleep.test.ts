// @module-tag slow
// @needs gcc
/** The ESP32's port runs a duty cycle. Its stand-in keeps only the flash and the RTC's memory through a deep sleep. */
import { beforeAll, expect, test } from "vitest";
import { type Fault, portProgram, runBoard } from "../../support/component/wifi-ports.ts";

const ALWAYS = 9999;
let program: string;
beforeAll(async () => {
  program = await portProgram("esp32-c3", "sleeper/app.ts");
}, 240_000);

async function run(seconds: number, ...faults: Fault[]) {
  const events = await runBoard(program, seconds, [
    ["gateway", 0, ALWAYS],
    ["wakes again", 0, ALWAYS],
    ...faults,
  ]);
  const values = (name: string) => events(name).map(({ value }) => value);
  /** Returns the numbers of the wake-ups in which something has happened, from 0. */
  const wakeUpsWith = (name: string) => [
    ...new Set(events(name).map((one) => events("reset").filter(({ second }) => second < one.second).length)),
  ];
  return { events, values, wakeUpsWith };
}

test("the radio starts only at every fifth wake-up, when the board has said, and all readings arrive", async () => {
  const { events, values, wakeUpsWith } = await run(650);
  expect([wakeUpsWith("join"), values("tick")]).toEqual([
    [0, 5, 10],
    [-1, ...Array(10).fill(0)],
  ]);
  expect([events("join").length, events("stored").length]).toEqual([3, 11]);
  expect(values("rounds")).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
  const [promise] = events("returns in");
  const promisedSecond = (promise?.second ?? 0) + (promise?.value ?? 0);
  expect(Math.abs((events("join")[1]?.second ?? 0) - promisedSecond)).toBeLessThan(5);
  // The board leaves on the gateway's answer.
  expect((events("deep sleep")[0]?.second ?? 0) - (promise?.second ?? 0)).toBeLessThan(0.25);
});

test("the attempts to connect back off without a network, and each ends within 25 s", async () => {
  const { events, wakeUpsWith } = await run(2000, ["no access point", 0, 1500]);
  expect(wakeUpsWith("join")).toEqual([0, 1, 3, 7, 15, 30]);
  const awakeSeconds = events("deep sleep").map(
    ({ second }, at) => second - (events("tick")[at]?.second ?? 0),
  );
  expect(Math.max(...awakeSeconds)).toBeLessThan(25);
  expect(events("stored")).toHaveLength(31);
});

test("the app learns which pin has woken it", async () => {
  const { values, wakeUpsWith } = await run(100, ["knock", 20, 21]);
  expect([values("tick"), wakeUpsWith("join")]).toEqual([[-1, 3, 0], [0]]);
});

test.for(["app traps", "app hangs"])(
  "the board sleeps again after one wake-up with the fault: %s",
  async (fault) => {
    const { events, values } = await run(200, [fault, 50, 100]);
    expect([values("tick").length, events("join").length, events("deep sleep").length]).toEqual([4, 2, 4]);
    // The retained memory is that of the last good wake-up.
    expect(values("rounds")).toEqual([1, 2, 2, 3]);
  },
);
