/** A value that changes gradually. */
import { Alarm, AlarmListener } from "./alarm";

const STEP_MS: u32 = 20;

/** A value that changes gradually, such as the duty of a Pwm, the brightness of an LED strip, or an angle. */
export class Fade implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private target: f64 = 0;
  private stepsLeft: u32 = 0;
  private changed: ((value: f64) => void) | null = null;

  constructor(public value: f64 = 0) {}

  /** Sets the callback that receives the value 50 times a second during a fade. */
  onChange(callback: (value: f64) => void): void {
    this.changed = callback;
  }
  /**
   * Fades linearly from the current value, and reaches exactly `target` after `ms` milliseconds (at least
   * 20).
   */
  to(target: f64, ms: u32): void {
    this.target = target;
    this.stepsLeft = max<u32>(ms / STEP_MS, 1);
    this.alarm.set(STEP_MS, this);
  }
  /** Whether a fade is in progress. It is already false in the last call of the callback. */
  get isMoving(): bool {
    return this.stepsLeft > 0;
  }
  /** @internal */
  onAlarm(): void {
    const left = this.stepsLeft;
    this.value = left == 1 ? this.target : this.value + (this.target - this.value) / <f64>left;
    this.stepsLeft = left - 1;
    if (left > 1) this.alarm.set(STEP_MS, this);
    const changed = this.changed;
    if (changed !== null) changed(this.value);
  }
}
