/** Waits for parts that need time after they get power. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";

export function uptimeMs(): number {
  return sdk.exactNow() / 1000;
}

/** Waits until the board has run for `ms`, and at least for a millisecond. */
export function untilUptime(ms: number): Promise<void> {
  return sdk.sleep(ms - uptimeMs());
}

export function isSilence(error: unknown): boolean {
  return error instanceof PartError && error.errorNumber === sdk.PART_MISSING;
}

/** Tracks a sensor that sends plausible but wrong values for a while after it starts. */
export class WarmUp {
  /** The uptime at which the sensor started, which may be negative. Undefined stands for its next answer. */
  startMs: number | undefined = undefined;
  private isReported = false;

  constructor(
    private readonly name: string,
    private readonly durationMs: number,
  ) {}

  get remainingMs(): number {
    return this.durationMs - (this.startMs === undefined ? 0 : uptimeMs() - this.startMs);
  }
  /** Returns whether the driver must withhold a value. It reports each warm-up once, with the seconds left. */
  withholds(): boolean {
    const { remainingMs } = this;
    if (remainingMs > 0 && !this.isReported)
      sdk.reportError(sdk.WARMING_UP, this.name, Math.ceil(remainingMs / 1000), sdk.INFO);
    this.isReported = remainingMs > 0;
    return this.isReported;
  }
  /** Passes an answer on. A silent sensor may have lost its power, so it has to warm up again. */
  async watch(answer: Promise<DataView>): Promise<DataView> {
    try {
      const frame = await answer;
      this.startMs ??= uptimeMs();
      return frame;
    } catch (error) {
      if (isSilence(error)) this.startMs = undefined;
      throw error;
    }
  }
}
