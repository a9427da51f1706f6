/** Your own drivers. */
import * as sdk from "tardigrade/firmware";

/** Ends the steps of `I2cPart.attempt()`. Throw it if a checksum or an identity is wrong. */
export class PartError extends Error {
  override name = "PartError";
  /** @internal */
  errorNumber: number;

  /** The gateway gets `code` as the error. */
  constructor(code: "PART_DATA" | "PART_WRONG" | "SENSOR_RANGE") {
    super(code);
    if (code === "PART_DATA") this.errorNumber = sdk.PART_DATA;
    else this.errorNumber = code === "PART_WRONG" ? sdk.PART_WRONG : sdk.SENSOR_RANGE;
  }
}

/** A part on an I2C bus. A transfer has up to 256 bytes, and throws a PartError if it fails. */
export class I2cPart {
  private isBusy = false;
  private lastError = 0;

  /** Error records have the `name` and the 7-bit `address`. */
  constructor(
    private readonly name: string,
    private readonly bus: sdk.I2c,
    private readonly address: number,
  ) {}

  /**
   * Runs the steps of one measurement, and returns their result. A PartError gives undefined, and is reported
   * unless the last attempt had the same. So does an attempt while another is running, as PART_BUSY.
   */
  async attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    if (this.isBusy) return this.report(sdk.PART_BUSY);
    this.isBusy = true;
    try {
      const result = await steps();
      this.lastError = 0;
      return result;
    } catch (error) {
      if (!(error instanceof PartError)) throw error;
      return this.report(error.errorNumber);
    } finally {
      this.isBusy = false;
    }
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
    const bytes = new Uint8Array(Math.max(written.length, count));
    for (let at = 0; at < written.length; at += 1) bytes[at] = written[at];
    const status = this.bus.transfer(this.address, bytes, written.length, count);
    if (status >= 0) return bytes;
    const error = new PartError("PART_DATA");
    error.errorNumber = -status;
    error.message = "An I2C transfer failed. Make transfers inside attempt(), which handles that.";
    throw error;
  }
  private report(errorNumber: number): undefined {
    if (errorNumber !== this.lastError) sdk.reportError(errorNumber, this.name, this.address);
    this.lastError = errorNumber;
    return undefined;
  }
}
