/**
 * A weather station: a BME280 measured each five seconds, shown on an OLED and sent to the gateway. A click
 * turns between the present and the extremes; a long press forgets the extremes. Wiring: wiring.svg.
 */
import { event, every, I2c, metric, onShadow, sendBatch, shadowText, Text } from "tardigrade/firmware";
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

const row = new Text(32);
let lowest: f64 = NaN;
let highest: f64 = NaN;
let showsExtremes = false;

function measured(status: i32): void {
  if (status == 0) {
    const celsius = air.celsius;
    if (!(celsius >= lowest)) lowest = celsius;
    if (!(celsius <= highest)) highest = celsius;
    temperature.record(celsius);
    humidity.record(air.humidity);
    pressure.record(air.pascals / 100);
    sendBatch();
  }
  show();
}

function show(): void {
  display.print(0, place.value);
  if (showsExtremes) {
    print(2, lowest, 1, " °C lowest");
    print(4, highest, 1, " °C highest");
    display.print(6, row.clear());
  } else {
    print(2, air.celsius, 1, " °C");
    print(4, air.humidity, 0, " %");
    print(6, air.pascals / 100, 0, " hPa");
  }
}

function print(at: i32, value: f64, decimals: i32, unit: string): void {
  if (isNaN(value)) row.clear().text("--");
  else row.clear().number(value, decimals);
  display.print(at, row.text(unit));
}

export function setup(): void {
  every(5000, () => {
    air.measure(measured);
  });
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
