/** Control. This is a PWM that is slow enough for a relay. */
import * as sdk from "tardigrade/firmware";

const DAY_MS = 86_400_000;

/**
 * Switches a load on for a share of each period, so that `pidControl()` can drive a heater. There is one pulse in a
 * period, and a new level changes its length. A switch keeps its minimum times, unless a stop is urgent.
 * @example pidControl(temperature, new SlowPwm(heater, 60_000), { … });
 */
export class SlowPwm {
  private share = 0;
  private startMs = 0;
  private isOn = false;
  private timer = 0;

  /** The period is from 100 ms to a day. A pulse or a pause below `minPulseMs` is left out. @setup */
  constructor(
    private readonly load: { write(on: boolean, isUrgent?: boolean): void },
    private readonly periodMs: number,
    private readonly minPulseMs = 0,
  ) {
    if (!(periodMs >= 100 && periodMs <= DAY_MS && minPulseMs >= 0 && 2 * minPulseMs <= periodMs))
      throw new RangeError("The period must be 100 ms to a day, and minPulseMs at most half of it.");
    this.startMs = -periodMs;
  }

  /**
   * Sets the share of the time for which the load is on. It is limited to 0 to 1, and NaN means off. With `isUrgent`, which
   * is the default, the share 0 overrides `minOnMs`. A controller passes false while it has a good reading.
   */
  setDuty(share: number, isUrgent = true): void {
    this.share = share > 0 ? Math.min(share, 1) : 0;
    this.step(isUrgent);
  }

  private step(isUrgent: boolean): void {
    const { periodMs, minPulseMs, share } = this;
    const nowMs = sdk.now() / 1000;
    const onMs = share * periodMs;
    const pulseMs = onMs < minPulseMs ? 0 : periodMs - onMs < minPulseMs ? periodMs : onMs;
    const isNew = pulseMs > 0 && nowMs - this.startMs >= periodMs;
    if (isNew) this.startMs = nowMs;
    const passedMs = nowMs - this.startMs;
    this.isOn = (isNew || this.isOn) && passedMs < pulseMs;
    this.load.write(this.isOn, isUrgent && share === 0);
    clearTimeout(this.timer);
    if (pulseMs > 0)
      this.timer = setTimeout(() => this.step(false), Math.ceil((this.isOn ? pulseMs : periodMs) - passedMs));
  }
}
