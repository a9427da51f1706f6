/** A tank's level sensor that runs for two years on one cell. battery-life.test.yaml checks that. */
import { dutyCycle, Edges, event, HcSr04, metric, Output, PULL_UP, setting, sleep } from "tardigrade/app";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const supply = new Output(1, { offLevel: "low" });
const sonar = new HcSr04(6, 7);
const float = new Edges(3, PULL_UP);
const minutes = setting("minutes", 3, { min: 1, max: 1440, label: "Minutes between two measurements" });
const depth = setting("depth", 2, { min: 0.3, max: 4, unit: "m", label: "From the sensor to the bottom" });
const level = metric("level", "m", { sendOnChange: 0.02, sendEveryMs: 2 * HOUR_MS });

export function setup() {
  const cycle = { everyMs: () => minutes.value * MINUTE_MS, connectEveryMs: 2 * HOUR_MS, wakeBy: [float] };
  dutyCycle(cycle, async ({ cause, connectNow }) => {
    supply.write(true);
    await sleep(50);
    const echo = await sonar.measure();
    supply.write(false);
    level.record(echo && depth.value - echo.meters);

    // The float closes its contact when the tank is about to overflow.
    if (cause !== "timer" && !float.read()) {
      event("overflow", { severity: "critical" });
      connectNow();
    }
  });
}
