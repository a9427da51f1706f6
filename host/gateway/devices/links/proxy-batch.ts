/** Readings of a third-party device that share one telemetry message. */
import type { Telemetry } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { AdapterTime } from "../../data/ingest/adapter-notes.ts";

/** A reading's time behind its message's has 32 bits. */
const OFFSET_US_MAX = 0xffff_ffff;
/** Readings this close together get one time, which is the shortest to store. */
const SAME_TIME_US = 500;

export class ProxyBatch implements AdapterTime {
  readonly uptimeUs: number;
  readonly statedMs: number | undefined;
  readonly readings: Telemetry["readings"][number][] = [];

  constructor({ uptimeUs, statedMs }: AdapterTime) {
    this.uptimeUs = uptimeUs;
    this.statedMs = statedMs;
  }

  get isFull(): boolean {
    return this.readings.length >= LIMITS.READINGS_MAX;
  }

  /** Returns the offset of so many further readings of one time, or undefined if they do not fit. */
  offsetOf({ uptimeUs, statedMs }: AdapterTime, count: number): number | undefined {
    if (this.readings.length + count > LIMITS.READINGS_MAX) return undefined;
    // One batch never has times of two clocks.
    let offsetUs = statedMs === this.statedMs ? uptimeUs - this.uptimeUs : Number.POSITIVE_INFINITY;
    if (statedMs !== undefined && this.statedMs !== undefined)
      offsetUs = Math.round((statedMs - this.statedMs) * 1000);
    if (!(offsetUs > -SAME_TIME_US && offsetUs <= OFFSET_US_MAX)) return undefined;
    return offsetUs < SAME_TIME_US ? 0 : offsetUs;
  }
}
