/** Your own drivers. This is their base on SPI. */
import type * as sdk from "tardigrade/firmware";
import { Attempts, bufferOf, checked } from "./attempts.ts";

/**
 * A part on SPI. Each call selects it once, for up to 256 bytes. SPI has no acknowledgement, so a missing
 * part reads as 0xff or 0. Check a register whose value you know.
 */
export class SpiPart {
  private readonly attempts: Attempts;

  /** Error records have the `name` and the `detail`, such as the pin that selects the part. */
  constructor(
    name: string,
    private readonly bus: sdk.Spi,
    detail = 0,
  ) {
    this.attempts = new Attempts(name, detail);
  }

  /** Works like `I2cPart.attempt()`. */
  attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    return this.attempts.run(steps);
  }
  /** Works like `attempt()`, for steps that do not wait. */
  attemptNow<Result>(steps: () => Result): Result | undefined {
    return this.attempts.runNow(steps);
  }
  write(bytes: readonly number[] | Uint8Array): void {
    this.exchange(bytes, 0);
  }
  read(count: number): DataView {
    return this.writeRead([], count);
  }
  /** Writes bytes, such as a register's address, and then reads `count` bytes while it sends zeros. */
  writeRead(bytes: readonly number[] | Uint8Array, count: number): DataView {
    return new DataView(this.exchange(bytes, count).buffer, bytes.length, count);
  }
  /** Writes bytes, and returns those that the part sent at the same time. */
  transfer(bytes: readonly number[] | Uint8Array): DataView {
    return new DataView(this.exchange(bytes, 0).buffer);
  }

  private exchange(written: readonly number[] | Uint8Array, count: number): Uint8Array {
    const bytes = bufferOf(written, written.length + count);
    checked(this.bus.transfer(bytes, bytes.length));
    return bytes;
  }
}
