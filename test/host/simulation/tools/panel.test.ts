/** Keys on running boards. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { Panel } from "../../../../host/simulation/tools/firmware/panel.ts";
import { assemble } from "../../../../host/simulation/tools/firmware/wiring.ts";
import { wiringBeside } from "../../../../host/simulation/tools/firmware/wiring-file.ts";
import { ROOT } from "../../../support/processes.ts";

test("keys turn sensors within their range, and click or hold buttons, on all boards", () => {
  const wiring = wiringBeside(join(ROOT, "firmware/apps/weather-station/app.ts"));
  const [first, second] = [assemble(wiring).parts, assemble(wiring).parts];
  const clock = new SimulatedClock();
  const panel = new Panel(wiring, [first, second], clock);
  for (const key of ["left", "down", ...new Array(6).fill("pageup"), "x", "9", "1"]) panel.key(key);
  expect(second).toMatchObject({ air: { celsius: 19.5, humidity: 100 }, button: { isPressed: true } });
  expect(panel.lines()).toContain("> air humidity     100 %");
  clock.advanceSync(1000);
  expect(second.button).toHaveProperty("isPressed", false);
  for (const key of ["up", "up", "space", "right"]) panel.key(key);
  clock.advanceSync(1000);
  expect(second.button).toHaveProperty("isPressed", true);
});
