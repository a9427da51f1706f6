/**
 * The boards of `tardi start --drill`: a cold room's thermometer on a battery, with a bug that a jumper
 * wakes.
 */
import { Analog, every, metric, sendBatch } from "tardigrade/firmware";

const thermometer = new Analog(0);
const cell = new Analog(1);
const jumper = new Analog(2);
const temperature = metric("temperature", "Cel");
const battery = metric("battery", "%");

function sample(): void {
  if (jumper.scaled(0, 1) > 0.5) unreachable();
  // The ends of the scale are a sensor without its data line, and one that does not answer.
  const celsius = thermometer.scaled(-127, 127);
  if (celsius < 126) temperature.record(celsius);
  battery.record(Math.round(cell.scaled(0, 100)));
  sendBatch();
}

export function setup(): void {
  every(30_000, sample);
}
