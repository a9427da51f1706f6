/** Meters that close a contact for each unit: S0 outputs, reed switches, Hall sensors of flow and wind. */
import {
  CRITICAL,
  EdgeListener,
  Edges,
  now,
  PULL_UP,
  reportError,
  reported,
  SENSOR_RANGE,
} from "tardigrade/firmware";

/** A shorter level is a spike, which no meter sends. */
const PULSE_US_MIN: u64 = 100;
/** No contact bounces for longer. */
const BOUNCING_US_MAX: u64 = 100_000;
/** So many dropped pulses in a row are no accident. Edges that outlast any bounce count as half of them. */
const DROPS_MAX: u32 = 8;
/** The next drop belongs to the row within this time, or within the longer one if no pulse was counted between. */
const DROP_GAP_US: u64 = 1_000_000;
const SLOW_DROP_GAP_US: u64 = 60_000_000;
/** The gateway's alert ends a minute after the last error. */
const REPORT_EVERY_US: u64 = 30_000_000;

/**
 * Counts pulses to ground, each at its end; capability `pins`. Levels shorter than `bounceUs` are ignored:
 * 5,000 suits a reed switch, 100 a Hall sensor. Pulses that are too short for it raise the critical alert
 * SENSOR_RANGE, because the count lacks them. `status`: that of Edges.
 */
export class PulseMeter implements EdgeListener {
  readonly status: i32;
  /** Pulses since the app's start. */
  count: u64 = 0;
  private taken: u64 = 0;
  /** The last level that was no bounce. */
  private wasHigh: bool = false;
  private edgeUs: u64 = now();
  private pulseUs: u64 = 0;
  private periodUs: u64 = 0;
  /** The end of the last level that was no bounce, or the time of a later drop. */
  private settledUs: u64 = now();
  private droppedUs: u64 = 0;
  private drops: u32 = 0;
  /** The rate is unknown until this time. */
  private unknownUs: u64 = 0;
  private nextReportUs: u64 = 0;

  constructor(
    private readonly pin: u32,
    private readonly bounceUs: u32 = 5000,
  ) {
    const input = new Edges(pin, PULL_UP);
    this.status = reported(input.status, "pulse-meter", pin);
    input.listen(this);
  }
  /** Pulses since the last call. */
  take(): u32 {
    const pulses = u32(this.count - this.taken);
    this.taken = this.count;
    return pulses;
  }
  /**
   * Pulses a second, by the last two; it falls once two periods bring none. It is 0 before the second pulse, and NaN
   * while the pulses are too short for `bounceUs`.
   */
  get hertz(): f64 {
    if (now() < this.unknownUs) return NaN;
    if (this.count < 2) return 0;
    const periodUs = i64(this.periodUs);
    return 1_000_000 / f64(max(periodUs, i64(now() - this.pulseUs) - periodUs));
  }
  /** @internal */
  onEdge(level: bool, atUs: u64): void {
    const sinceUs = this.edgeUs;
    this.edgeUs = atUs;
    if (atUs - sinceUs < u64(this.bounceUs)) {
      if (atUs - this.settledUs > max(BOUNCING_US_MAX, u64(this.bounceUs)))
        this.noteDrop(atUs, DROPS_MAX / 2);
      return;
    }
    // Long levels alternate, however a contact bounces. So two equal ones had a short pulse between them.
    if (level != this.wasHigh && sinceUs - this.settledUs >= PULSE_US_MIN) this.noteDrop(atUs, 1);
    this.settledUs = atUs;
    if (level && this.wasHigh) {
      this.count += 1;
      // The pulses are long enough again.
      if (atUs - this.droppedUs >= DROP_GAP_US) this.unknownUs = 0;
      this.periodUs = sinceUs - this.pulseUs;
      this.pulseUs = sinceUs;
    }
    this.wasHigh = !level;
  }

  /** Such pulses are not counted after all, because hum on the wire looks the same. */
  private noteDrop(atUs: u64, weight: u32): void {
    const gapUs = atUs - this.droppedUs;
    const isInRow = gapUs < (this.pulseUs > this.droppedUs ? DROP_GAP_US : SLOW_DROP_GAP_US);
    this.drops = min(DROPS_MAX, isInRow ? this.drops + weight : weight);
    this.droppedUs = this.settledUs = atUs;
    if (this.drops < DROPS_MAX) return;
    this.unknownUs = atUs + max(DROP_GAP_US, 2 * gapUs);
    if (atUs < this.nextReportUs) return;
    this.nextReportUs = atUs + REPORT_EVERY_US;
    reportError(SENSOR_RANGE, "pulse-meter", this.pin, CRITICAL);
  }
}
