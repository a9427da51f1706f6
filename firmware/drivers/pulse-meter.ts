/** Meters that close a contact for each unit: S0 outputs, reed switches, Hall sensors of flow and wind. */
import { EdgeListener, Edges, now, PULL_UP, reported } from "tardigrade/firmware";

/**
 * Counts pulses to ground, each at its end; capability `pins`. Levels shorter than `bounceUs` are ignored:
 * 5,000 suits a reed switch, 100 a Hall sensor. `status`: that of Edges.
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

  constructor(
    pin: u32,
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
  /** Pulses a second, by the last two; it falls once two periods bring none. 0 before the second pulse. */
  get hertz(): f64 {
    if (this.count < 2) return 0;
    const periodUs = i64(this.periodUs);
    return 1_000_000 / f64(max(periodUs, i64(now() - this.pulseUs) - periodUs));
  }
  /** @internal */
  onEdge(level: bool, atUs: u64): void {
    const sinceUs = this.edgeUs;
    this.edgeUs = atUs;
    if (atUs - sinceUs < u64(this.bounceUs)) return;
    if (level && this.wasHigh) {
      this.count += 1;
      this.periodUs = sinceUs - this.pulseUs;
      this.pulseUs = sinceUs;
    }
    this.wasHigh = !level;
  }
}
