/** Time, position and motion. This is the SDK's driver of the MPU-6050, with each sample as a value. */
import type * as sdk from "tardigrade/firmware";
import { Mpu6050 as Mpu6050Driver } from "tardigrade/firmware/drivers/mpu6050";

/** The acceleration along each axis in g, and the rotation around it in degrees a second. */
export type Motion = Readonly<Record<"x" | "y" | "z" | "gyroX" | "gyroY" | "gyroZ", number>>;

export interface Mpu6050Options {
  /** 0x68 (the default) or 0x69. */
  readonly address?: number;
  /** The default is 4. Values beyond a range are clipped to it. */
  readonly rangeG?: 2 | 4 | 8 | 16;
  /** The default is 500. */
  readonly rangeDegrees?: 250 | 500 | 1000 | 2000;
}

/** An accelerometer and gyroscope on I2C. It samples by its own clock, so a busy board misses nothing. */
export class Mpu6050 {
  private readonly driver: Mpu6050Driver;

  /** @setup */
  constructor(bus: sdk.I2c, options?: Mpu6050Options) {
    const address = options?.address ?? 0x68;
    this.driver = new Mpu6050Driver(bus, address, options?.rangeG ?? 4, options?.rangeDegrees ?? 500);
  }
  /**
   * Calls `callback` for each sample. A failure is reported, gives undefined, and restarts the part.
   * @setup
   */
  onSample(callback: (motion: Motion | undefined) => void): void {
    this.driver.onSample((status) => callback(status < 0 ? undefined : motionOf(this.driver)));
  }
  /** Begins to sample after 100 ms. More than 250 samples a second need a bus of 400 kHz. */
  start(hz: 4 | 5 | 8 | 10 | 20 | 25 | 40 | 50 | 100 | 125 | 200 | 250 | 500 | 1000): void {
    this.driver.start(hz);
  }
  /** Puts the part to sleep. */
  stop(): void {
    this.driver.stop();
  }
}

function motionOf({ x, y, z, gyroX, gyroY, gyroZ }: Mpu6050Driver): Motion {
  return { x, y, z, gyroX, gyroY, gyroZ };
}
