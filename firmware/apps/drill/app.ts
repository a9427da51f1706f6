/**
 * The boards of `tardi start --drill`: a cold room's thermometer on a battery, with a bug that a jumper
 * wakes. In its middle position, the jumper says that a probe for the goods is fitted.
 */
import { Analog, every, metric, OneWire, sendBatch } from "tardigrade/firmware";
import { Ds18b20 } from "tardigrade/firmware/drivers/ds18b20";

const thermometer = new Analog(0);
const cell = new Analog(1);
const jumper = new Analog(2);
const temperature = metric("temperature", "Cel");
const battery = metric("battery", "%");
const probe = new Ds18b20(new OneWire(22));
const goods = metric("goods", "Cel");

function measured(status: i32): void {
  if (status === 0) goods.record(probe.celsius);
}

function sample(): void {
  if (jumper.scaled(0, 1) > 0.5) unreachable();
  // The ends of the scale are a sensor without its data line, and one that does not answer.
  const celsius = thermometer.scaled(-127, 127);
  if (celsius < 126) temperature.record(celsius);
  battery.record(Math.round(cell.scaled(0, 100)));
  sendBatch();
  if (jumper.scaled(0, 1) > 0.1) probe.measure(measured);
}

export function setup(): void {
  every(30_000, sample);
}
