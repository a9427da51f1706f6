// @module-tag slow
/** The panel of `tardi boards run` in a terminal. */
import { PassThrough } from "node:stream";
import { expect, test, vi } from "vitest";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { playKeys } from "../../../host/simulation/tools/live-boards/keyboard.ts";
import { PowerSwitches } from "../../../host/simulation/tools/live-boards/power-switches.ts";
import { outputOf } from "../../support/command-line.ts";

test.each(["q", "\u0003"])("it redraws only after a change, and %j gives the terminal back", async (key) => {
  const input = Object.assign(new PassThrough(), { setRawMode: vi.fn() });
  using _stdin = vi.spyOn(process, "stdin", "get").mockReturnValue(input as object as typeof process.stdin);
  using _signals = vi.spyOn(process, "once").mockReturnThis();
  const clock = new SimulatedClock();
  let count = 1;
  const text = await outputOf(async () => {
    const playing = playKeys({
      wiring: [],
      boards: [],
      clock,
      power: new PowerSwitches([]),
      status: () => `${count} boards`,
    });
    await clock.advance(2000);
    count = 2;
    await clock.advance(2000);
    input.write(`x${key}`);
    await playing;
    count = 3;
    await clock.advance(2000);
  });
  expect(text.match(/\d boards/g)).toEqual(["1 boards", "2 boards"]);
  expect(input.setRawMode.mock.calls).toEqual([[true], [false]]);
});
