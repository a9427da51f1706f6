/** Times SPI transfers, and checks a numbered stream of samples while it sends readings. */
import { exactNow, I2c, metric, onCommand, Spi, sendWithin } from "tardigrade/firmware";
import { Mpu6050 } from "tardigrade/firmware/drivers/mpu6050";

const TRANSFERS = 16;
const COUNTS_A_G = 8192;

const controller = new Spi(18, 19, 16, 17, 0, 16_000_000);
const software = new Spi(11, 12, 10, 13, 0, 16_000_000);
const sensor = new Mpu6050(new I2c(2, 3, 400_000));
const progress = metric("samples", "count");
const bytes = new Uint8Array(256);
let samples = 0;
let misses = 0;
let last = -1;

function timeOf(bus: Spi): number {
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = at;
  const beganUs = exactNow();
  for (let count = 0; count < TRANSFERS; count += 1) bus.transfer(bytes, bytes.length);
  return (exactNow() - beganUs) / TRANSFERS;
}

export function setup() {
  sendWithin(100);
  sensor.onSample((status) => {
    const number = sensor.x * COUNTS_A_G;
    if (status < 0 || (last >= 0 && number !== (last + 1) % COUNTS_A_G)) misses += 1;
    last = number;
    samples += 1;
    if (samples % 10 === 0) progress.record(samples);
  });
  onCommand("spi", (args) => console.log(`${timeOf(args.number("software", 0) ? software : controller)}`));
  onCommand("sample", () => sensor.start(500));
  onCommand("misses", () => console.log(`${misses}`));
}
