/** Pulses of microseconds on one wire, timed by hardware: on a Pico by the PIO. */
import { CAPABILITY_PULSES } from "../../assembly/codec/limits.generated";
import * as tardi from "./tardi";

/**
 * What the drivers of DHT22 and WS2812 stand on; any pin, capability `pulses`. `status`: 0, -PIN_INVALID,
 * -CAPABILITY_DENIED, -NOT_SUPPORTED.
 */
export class Pulses {
  readonly status: i32;
  constructor(private readonly pin: u32) {
    this.status = tardi.pin_claim(pin, CAPABILITY_PULSES);
  }
  /**
   * Pulls the pin low for `lowUs` (up to 25,000), lets go, and notes how long it is high each time: up to 256
   * `widths` of up to 255 µs, ±1. Returns their count when they are full, or after 1 ms without one.
   */
  read(lowUs: u32, widths: StaticArray<u8>): i32 {
    if (this.status < 0) return this.status;
    return tardi.pulses_read(this.pin, lowUs, changetype<usize>(widths), widths.length);
  }
  /**
   * Sends three bytes a pixel at 800 kbit/s, for up to 1,024 pixels, and leaves the pin low. 0, or -ARGUMENT.
   */
  writeStrip(bytes: StaticArray<u8>): i32 {
    return this.status < 0
      ? this.status
      : tardi.strip_write(this.pin, changetype<usize>(bytes), bytes.length / 3);
  }
}
