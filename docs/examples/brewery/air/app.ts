/** Watches the cellar's carbon dioxide. The fan and the horn need no gateway. */
import { every, I2c, metric, Output, Scd4x, state, twoPointControl } from "tardigrade/app";

const sensor = new Scd4x(new I2c(8, 9));
const fan = new Output(7, { offLevel: "high" });
const horn = new Output(6, { offLevel: "high" });

const co2 = metric("co2", "[ppm]", { sendOnChange: 200 });
// The class "gas" raises a critical alert without a rule.
const alarm = state("alarm", false, { deviceClass: "gas", label: "CO2 alarm" });

async function measure() {
  const ppm = (await sensor.measure())?.ppm;
  co2.record(ppm);
  // A sensor that fails does not end an alarm.
  if (ppm !== undefined) alarm.set(ppm >= (alarm.value ? 4000 : 5000));
  horn.write(alarm.value);
}

export function setup() {
  twoPointControl(co2, fan, {
    target: () => 2000,
    effect: "lowers",
    below: 500,
    above: 500,
    timeoutMs: 120_000,
    safeLevel: true,
  });
  every(30_000, measure);
}
