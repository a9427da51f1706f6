/** A relay before a pump, a valve or a burner. */
import { now, Output, PART_BUSY, reported } from "tardigrade/firmware";

/**
 * `off` is HIGH for most relay boards, LOW behind a transistor. The base switches it off after `maxOnMs` (up
 * to a day; 0: never), and when the app is gone. It rests for `minOffMs` before each start, the first too,
 * since a reset may have just stopped it. `status`: that of Output.
 */
export class Relay {
  readonly status: i32;
  private readonly output: Output;
  private stoppedUs: u64 = now();

  constructor(
    pin: u32,
    off: u32,
    maxOnMs: u32,
    private readonly minOffMs: u32 = 0,
  ) {
    const output = new Output(pin, off, maxOnMs);
    this.output = output;
    this.status = reported(output.status, "relay", pin);
  }
  /** What the pin does: false, too, after `maxOnMs`. */
  get isOn(): bool {
    return this.output.isOn;
  }
  /** 0; -PART_BUSY while it rests; -OUTPUT_TRIPPED after `maxOnMs`, until it was switched off. */
  write(on: bool): i32 {
    if (this.status < 0) return this.status;
    const wasOn = this.output.value;
    if (wasOn && !on) this.stoppedUs = now();
    if (on && !wasOn && now() < this.stoppedUs + u64(this.minOffMs) * 1000) return -PART_BUSY;
    return this.output.write(on);
  }
}
