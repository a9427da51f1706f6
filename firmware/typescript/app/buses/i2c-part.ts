/** Your own drivers. This is their base on I2C. */
import type * as sdk from "tardigrade/firmware";
import { Attempts, bufferOf, checked } from "./attempts.ts";

/** A part on an I2C bus. A transfer has up to 256 bytes, and throws a PartError if it fails. */
export class I2cPart {
  private readonly attempts: Attempts;

  /** Error records have the `name` and the 7-bit `address`. */
  constructor(
    name: string,
    private readonly bus: sdk.I2c,
    private readonly address: number,
  ) {
    this.attempts = new Attempts(name, address);
  }

  /**
   * Runs the steps of one measurement, and returns their result. A PartError gives undefined, and is reported
   * unless the last attempt had the same. Attempts take turns. A ninth open one fails as PART_BUSY, and so do
   * those that wait for one which has run for 15 s, such as an attempt inside another.
   */
  attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    return this.attempts.run(steps);
  }
  /** Works like `attempt()`, for steps that do not wait. It fails as PART_BUSY during another attempt. */
  attemptNow<Result>(steps: () => Result): Result | undefined {
    return this.attempts.runNow(steps);
  }
  write(bytes: readonly number[] | Uint8Array): void {
    this.transfer(bytes, 0);
  }
  read(count: number): DataView {
    return this.writeRead([], count);
  }
  /** Writes bytes, such as a register's address, and reads `count` bytes after a repeated start. */
  writeRead(bytes: readonly number[] | Uint8Array, count: number): DataView {
    return new DataView(this.transfer(bytes, count).buffer, 0, count);
  }

  private transfer(written: readonly number[] | Uint8Array, count: number): Uint8Array {
    const bytes = bufferOf(written, Math.max(written.length, count));
    checked(this.bus.transfer(this.address, bytes, written.length, count));
    return bytes;
  }
}
