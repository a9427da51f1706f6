/**
 * A greenhouse: temperature and soil moisture each second, smoothed, with anomalies flagged; a fan and a pump
 * on thresholds from the shadow; readings in batches, so that a poor link carries few messages; outages
 * survived by the outbox.
 */
import {
  Analog,
  CommandError,
  command,
  Detector,
  event,
  every,
  metric,
  now,
  Output,
  sendWithin,
  state,
} from "tardigrade/app";

const SAMPLE_MS = 1000;
/** Limits the pump: a probe that says dry for ever does not flood the greenhouse. */
const PUMP_ON_MS_MAX = 20 * 60_000;
/** Sensors on the ADC: a linear temperature sensor from -40 to 85 Cel, a moisture probe from 0 to 100 %. */
const thermometer = new Analog(0);
const probe = new Analog(1);
const fan = new Output(2, { offLevel: "low" });
const pump = new Output(3, { offLevel: "low", maxOnMs: PUMP_ON_MS_MAX });

const temperature = metric("temperature", "Cel");
const temperatureMean = metric("temperatureMean", "Cel");
const soilMoisture = metric("soilMoisture", "%");

// These are not saved with setting(), so that the app also runs on boards that have no storage.
const fanOnC = state("fanOnC", 28, { isSettable: true, unit: "Cel" });
const fanOffC = state("fanOffC", 26, { isSettable: true, unit: "Cel" });
const pumpOnPercent = state("pumpOnPercent", 30, { isSettable: true, unit: "%" });
const pumpOffPercent = state("pumpOffPercent", 45, { isSettable: true, unit: "%" });
const fanReported = state("fan", false);
const pumpReported = state("pump", false);

const heat = new Detector(0.1, 4, 0.5, 20);

/** Pump held on by command until then, in microseconds since boot. */
let pumpUntil = 0;

function sample() {
  const celsius = thermometer.measure(-40, 85);
  const percent = probe.measure(0, 100);
  if (celsius !== undefined) {
    if (heat.update(celsius)) event("temperature-anomaly", { value: celsius, severity: "warning" });
    temperature.record(celsius);
    temperatureMean.record(heat.mean);
  }
  soilMoisture.record(percent);
  regulate(heat.mean, percent);
}

/** Two thresholds each, so that neither motor chatters around one. */
function regulate(celsius: number, percent: number | undefined) {
  if (celsius >= fanOnC.value) fan.write(true);
  else if (celsius <= fanOffC.value) fan.write(false);
  if (now() < pumpUntil || (percent !== undefined && percent <= pumpOnPercent.value)) pump.write(true);
  else if (percent === undefined || percent >= pumpOffPercent.value) pump.write(false);
  fanReported.set(fan.isOn);
  pumpReported.set(pump.isOn);
}

function water(seconds: number) {
  pump.write(true);
  if (!pump.isOn) throw new CommandError("The pump has run for too long. Check the moisture probe.");
  pumpUntil = now() + seconds * 1_000_000;
  pumpReported.set(true);
  return seconds;
}

function logThresholds() {
  console.log(`fan on at ${fanOnC.value.toFixed(1)} Cel, pump on at ${pumpOnPercent.value.toFixed(0)} %`);
}

export function setup() {
  sendWithin(1500); // A message then carries two samples.
  command("water", { seconds: { type: "number", min: 0.1, max: 600, default: 10 } }, ({ seconds }) =>
    water(seconds),
  );
  fanOnC.onChange(logThresholds);
  pumpOnPercent.onChange(logThresholds);
  every(SAMPLE_MS, sample);
  console.log("greenhouse ready");
}
