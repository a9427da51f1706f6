/** A soil sensor on a battery. It sleeps between its measurements. */
import { Analog, dropOutside, metric, round, Sleep } from "tardigrade/app";

const probe = new Analog(0);
const cell = new Analog(1);
// A broken wire reads as 0, which must not pass for dry soil.
const moisture = metric("moisture", "%", { filters: [round(1), dropOutside(1.1, 100)] });
const battery = metric("battery", "%", { filters: [round(0)] });
const power = new Sleep();

function measure() {
  moisture.record(probe.measure(0, 100));
  battery.record(cell.measure(0, 100));
  power.begin(20 * 60_000);
}

export function setup() {
  power.onWake(measure);
  measure();
}
