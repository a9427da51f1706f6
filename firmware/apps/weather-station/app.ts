/**
 * A weather station: a BME280 measured each five seconds, shown on an OLED and sent to the gateway. A click
 * turns between the present and the extremes; a long press forgets the extremes. Wiring: wiring.svg.
 */
import { Bme280, Button, event, every, I2c, metric, onAnyChange, Ssd1306, setting } from "tardigrade/app";

const bus = new I2c(16, 17, 400_000);
const air = new Bme280(bus);
const display = new Ssd1306(bus);
const button = new Button(15);

const temperature = metric("temperature", "Cel");
const humidity = metric("humidity", "%");
const pressure = metric("pressure", "hPa");
const place = setting("place", "Weather");

let lowest: number | undefined;
let highest: number | undefined;
let showsExtremes = false;

async function measure() {
  const reading = await air.measure();
  temperature.record(reading?.celsius);
  humidity.record(reading?.humidity);
  pressure.record(reading && reading.pascals / 100);
  if (reading === undefined) return;
  lowest = Math.min(lowest ?? Infinity, reading.celsius);
  highest = Math.max(highest ?? -Infinity, reading.celsius);
}

function show() {
  const rows = showsExtremes
    ? [`${shown(lowest, 1)} °C lowest`, `${shown(highest, 1)} °C highest`, ""]
    : [`${shown(temperature.value, 1)} °C`, `${shown(humidity.value)} %`, `${shown(pressure.value)} hPa`];
  display.print(0, place.value);
  for (const [index, row] of rows.entries()) display.print(2 + 2 * index, row);
}

function shown(value: number | undefined, decimals = 0) {
  return value?.toFixed(decimals) ?? "--";
}

export function setup() {
  every(5000, measure);
  onAnyChange(show);
  button.onClick(() => {
    showsExtremes = !showsExtremes;
    show();
  });
  button.onLongPress(() => {
    lowest = highest = temperature.value;
    event("extremes-reset");
    show();
  });
}
