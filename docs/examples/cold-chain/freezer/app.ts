/** A freezer's controller. It keeps cooling and measuring without a gateway. */
import { Button, command, Ds18b20, every, metric, OneWire, Output, setting, state } from "tardigrade/app";

const MINUTE_MS = 60_000;

const probe = new Ds18b20(new OneWire(22));
const contact = new Button(14);
const compressor = new Output(7, { offLevel: "high" });
const heater = new Output(8, { offLevel: "high", maxOnMs: 25 * MINUTE_MS });

const setPoint = setting("setPoint", -20, { min: -24, max: -18, step: 0.5, unit: "Cel", label: "Set point" });
const door = state("doorOpen", false, { deviceClass: "door", label: "Door" });
const temperature = metric("temperature", "Cel");
// This is a metric, because readings keep their times through an outage, and states do not.
const defrosting = metric("defrosting", "");

let isDefrosting = false;

async function regulate() {
  const reading = await probe.measure();
  temperature.record(reading?.celsius);
  defrosting.record(isDefrosting ? 1 : 0);
  // Without a probe, too cold is safer than too warm.
  compressor.write(!heater.isOn && (reading === undefined || reading.celsius > setPoint.value));
}

/** Heats for 20 minutes, and then allows 30 minutes for cooling down. */
function defrost() {
  if (isDefrosting) return;
  isDefrosting = true;
  compressor.write(false);
  heater.write(true);
  setTimeout(() => heater.write(false), 20 * MINUTE_MS);
  setTimeout(() => {
    isDefrosting = false;
  }, 50 * MINUTE_MS);
}

export function setup() {
  contact.onChange((isOpen) => door.set(isOpen));
  command("defrost", {}, defrost);
  setTimeout(regulate, 1000);
  every(5 * MINUTE_MS, regulate);
}
