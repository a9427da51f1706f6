/**
 * A weather station: a BME280 measured each five seconds, shown on an OLED and sent to the gateway. A click
 * turns between the present and the extremes; a long press forgets the extremes. Wiring: wiring.svg.
 */
import { event, every, I2c, metric, onShadow, sendBatch, shadowText } from "tardigrade/firmware";
import { Bme280 } from "tardigrade/firmware/drivers/bme280";
import { Button } from "tardigrade/firmware/drivers/button";
import { Ssd1306 } from "tardigrade/firmware/drivers/ssd1306";

const bus = new I2c(16, 17, 400_000);
const air = new Bme280(bus);
const display = new Ssd1306(bus);
const button = new Button(15);

const temperature = metric("temperature", "Cel");
const humidity = metric("humidity", "%");
const pressure = metric("pressure", "hPa");
const place = shadowText("place", "Weather");

let lowest = NaN;
let highest = NaN;
let showsExtremes = false;

async function measure() {
  // After a fault the sensor's values are NaN, and the driver has sent an error record.
  if ((await air.measure()) === 0) {
    const { celsius } = air;
    if (!(celsius >= lowest)) lowest = celsius;
    if (!(celsius <= highest)) highest = celsius;
    temperature.record(celsius);
    humidity.record(air.humidity);
    pressure.record(air.pascals / 100);
    sendBatch();
  }
  show();
}

function show() {
  const rows = showsExtremes
    ? [`${shown(lowest, 1)} °C lowest`, `${shown(highest, 1)} °C highest`, ""]
    : [`${shown(air.celsius, 1)} °C`, `${shown(air.humidity)} %`, `${shown(air.pascals / 100)} hPa`];
  display.print(0, place.value);
  for (const [index, row] of rows.entries()) display.print(2 + 2 * index, row);
}

function shown(value: number, decimals = 0) {
  return Number.isNaN(value) ? "--" : value.toFixed(decimals);
}

export function setup() {
  every(5000, measure);
  onShadow(show);
  button.onClick(() => {
    showsExtremes = !showsExtremes;
    show();
  });
  button.onLongPress(() => {
    lowest = highest = air.celsius;
    event("extremes-reset");
    show();
  });
}
