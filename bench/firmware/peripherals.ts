/** The buses of the emulated Pico, from an app in TypeScript. Times are emulated, so one round is enough. */
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { SpiTarget } from "../../boards/parts/buses/spi-target.ts";
import { Mpu6050 } from "../../boards/parts/mpu6050.ts";
import { buildFirmware, type Firmware } from "../../host/simulation/tools/firmware/firmware.ts";
import type { Parts } from "../../host/simulation/tools/firmware/wiring.ts";
import { ROOT } from "../support/child.ts";
import { hex, type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const SPI_MBITS_MIN = 8;
const SAMPLE_HZ = 500;
const SAMPLE_SECONDS = 60;
/** These three are as in the app. */
const TRANSFER_BITS = 8 * 256;
const COUNTS_A_G = 8192;
const SAMPLES_A_READING = 10;

export async function peripheralsSuite({ scale }: SuiteOptions): Promise<BenchRow[]> {
  const app = await buildFirmware(join(ROOT, "bench/apps/peripherals/app.ts"), { board: "pico" });
  return [await spiRow(app), await samplingRow(app, scaled(SAMPLE_SECONDS, scale, 2))];
}

async function spiRow(app: Firmware<Parts>): Promise<BenchRow> {
  const answer = (received: readonly number[]) => (received.at(-1) ?? 0) ^ 0x5d;
  const parts = {
    fast: new SpiTarget({ sck: 18, mosi: 19, miso: 16, cs: 17, answer }),
    slow: new SpiTarget({ sck: 11, mosi: 12, miso: 10, cs: 13, answer }),
  };
  const { gateway, clock } = await app.start({ parts });
  for (const software of [0, 1]) await gateway.command("spi", { software });
  await clock.until(() => gateway.logs().length === 2);
  const [fast = 0, slow = 0] = gateway.logs().map((us) => TRANSFER_BITS / Number(us));
  const sumOf = ({ received }: SpiTarget) => crc32(Uint8Array.from(received));
  return benchRow({
    claim: "SPI, transfers of 256 bytes with a clock of 16 MHz",
    unit: "Mbit/s",
    better: "more",
    ours: fast,
    peer: { name: "goal", version: "", value: SPI_MBITS_MIN },
    goal: 1,
    checksum: sameChecksum({ controller: sumOf(parts.fast), software: sumOf(parts.slow) }),
    note: `${slow.toFixed(2)} Mbit/s on pins without a controller`,
  });
}

/** The sensor's x axis numbers the samples, so the app notices each one that it misses. */
async function samplingRow(app: Firmware<Parts>, seconds: number): Promise<BenchRow> {
  const sensor = new Mpu6050({ sda: 2, scl: 3 });
  sensor.onSample = () => {
    sensor.x = (sensor.x + 1 / COUNTS_A_G) % 1;
  };
  const { gateway, clock } = await app.start({ parts: { sensor } });
  await gateway.command("sample");
  for (let second = 0; second < seconds; second += 1) {
    await clock.advance("1s");
    await gateway.command("misses");
  }
  await clock.until(() => gateway.logs().length === seconds);
  const readings = gateway.readings("samples");
  const samples = gateway.latest("samples") ?? 0;
  const misses = Number(gateway.logs().at(-1));
  if (misses !== 0 || readings.length * SAMPLES_A_READING !== samples)
    throw new Error(
      `The app missed ${misses} of ${samples} samples, and ${readings.length} readings arrived.`,
    );
  const spanMs = (readings.at(-1)?.timeMs ?? 0) - (readings[0]?.timeMs ?? 0);
  return benchRow({
    claim: "MPU-6050 without a missed sample, while the link runs",
    unit: "samples/s",
    better: "more",
    ours: Math.round(((samples - SAMPLES_A_READING) * 1000) / spanMs),
    peer: { name: "goal", version: "", value: SAMPLE_HZ },
    goal: 1,
    checksum: hex(samples),
    note: `${samples} samples, ${readings.length} readings and ${seconds} commands`,
  });
}
