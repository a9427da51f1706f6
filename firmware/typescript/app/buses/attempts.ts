/** Your own drivers. A failure throws inside a driver, and becomes undefined and an error record outside. */
import * as sdk from "tardigrade/firmware";
import { turnsOf } from "./turns.ts";

/** An attempt that takes longer may be waiting for one that it has begun itself, so the others stop waiting. */
const PATIENCE_MS = 15_000;

/** Ends the steps of a part's `attempt()`. Throw it if a checksum or an identity is wrong. */
export class PartError extends Error {
  override name = "PartError";
  /** @internal */
  errorNumber: number;
  /** @internal */
  detail: number | undefined;

  /** The gateway gets `code` as the error. A `detail`, such as fault bits, replaces the address or pin. */
  constructor(
    code: "PART_DATA" | "PART_MISSING" | "PART_REFUSED" | "PART_WRONG" | "SENSOR_RANGE",
    detail?: number,
  ) {
    super(code);
    this.errorNumber = numberOf(code);
    this.detail = detail;
  }
}

/** Runs the steps of one part, on whichever bus, and reports each new error once. */
export class Attempts {
  private isBusy = false;
  private lastError = 0;
  private lastDetail = 0;

  constructor(
    private readonly name: string,
    private readonly detail: number,
  ) {}

  async run<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    // The steps of a free part begin at once.
    const turn = turnsOf(this).join();
    if (turn !== undefined) await turn;
    if (this.isBusy) return this.report(sdk.PART_BUSY, this.detail);
    this.isBusy = true;
    const timer = setInterval(() => turnsOf(this).dismiss(), PATIENCE_MS);
    try {
      return this.succeed(await steps());
    } catch (error) {
      return this.fail(error);
    } finally {
      this.isBusy = false;
      clearInterval(timer);
      turnsOf(this).pass();
    }
  }
  runNow<Result>(steps: () => Result): Result | undefined {
    if (this.isBusy) return this.report(sdk.PART_BUSY, this.detail);
    try {
      return this.succeed(steps());
    } catch (error) {
      return this.fail(error);
    }
  }

  private succeed<Result>(result: Result): Result {
    this.lastError = 0;
    return result;
  }
  private fail(error: unknown): undefined {
    if (!(error instanceof PartError)) throw error;
    return this.report(error.errorNumber, error.detail ?? this.detail);
  }
  private report(errorNumber: number, detail: number): undefined {
    const isNew = errorNumber !== this.lastError || detail !== this.lastDetail;
    if (isNew) sdk.reportError(errorNumber, this.name, detail);
    this.lastError = errorNumber;
    this.lastDetail = detail;
    return undefined;
  }
}

/** Returns the result of a call of the SDK, or throws its error code as a PartError. */
export function checked(status: number): number {
  if (status >= 0) return status;
  const error = new PartError("PART_DATA");
  error.errorNumber = -status;
  error.message = "A transfer failed. Make transfers inside attempt(), which handles that.";
  throw error;
}

/** Returns a buffer for the SDK that begins with `bytes`. */
export function bufferOf(bytes: readonly number[] | Uint8Array, length: number): Uint8Array {
  const buffer = new Uint8Array(length);
  for (let at = 0; at < bytes.length; at += 1) buffer[at] = bytes[at];
  return buffer;
}

function numberOf(code: string): number {
  if (code === "PART_DATA") return sdk.PART_DATA;
  if (code === "PART_MISSING") return sdk.PART_MISSING;
  if (code === "PART_REFUSED") return sdk.PART_REFUSED;
  return code === "PART_WRONG" ? sdk.PART_WRONG : sdk.SENSOR_RANGE;
}
