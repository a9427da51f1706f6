/** Made-up weather for a board's BME280: a day in four minutes, and fronts that pass more slowly. */
import { Bme280 } from "../../../../boards/parts/bme280.ts";
import type { Parts } from "../firmware/wiring.ts";

const DAY_MS = 240_000;
const FRONT_MS = 3.7 * DAY_MS;

export function setWeather(parts: Parts, atMs: number): void {
  const sun = Math.sin((2 * Math.PI * atMs) / DAY_MS);
  const front = Math.sin((2 * Math.PI * atMs) / FRONT_MS);
  for (const air of Object.values(parts).filter((part) => part instanceof Bme280)) {
    air.celsius = 14 + 6 * sun + 3 * front;
    air.humidity = 65 - 18 * sun - 10 * front;
    air.pascals = 101_300 + 1400 * front;
  }
}
