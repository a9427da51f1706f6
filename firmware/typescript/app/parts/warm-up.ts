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

/** Tracks a sensor that sends plausible but wrong values for a while after it starts. */
export class WarmUp {
  /** `startMs` is the uptime at which the sensor started. It is undefined until the sensor's next answer. */
  constructor(
    private readonly durationMs: number,
    public startMs: number | undefined,
  ) {}

  get remainingMs(): number {
    return this.durationMs - (this.startMs === undefined ? 0 : uptimeMs() - this.startMs);
  }
  /** Passes an answer on. A silent sensor may have lost its power, so it has to warm up again. */
  async watch(answer: Promise<DataView>): Promise<DataView> {
    try {
      const frame = await answer;
      this.startMs ??= uptimeMs();
      return frame;
    } catch (error) {
      if (error instanceof PartError && error.errorNumber === sdk.PART_MISSING) this.startMs = undefined;
      throw error;
    }
  }
}
