/** A value that moves to another over time. */
import { Alarm, AlarmListener } from "./alarm";

const STEP_MS: u32 = 20;

/** A value that moves: the duty of a Pwm, a strip's brightness, an angle. */
export class Fade implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private target: f64 = 0;
  private stepsLeft: u32 = 0;
  private changed: ((value: f64) => void) | null = null;

  constructor(public value: f64 = 0) {}

  /** Called 50 times a second while it moves. */
  onChange(callback: (value: f64) => void): void {
    this.changed = callback;
  }
  /** Moves in a straight line from where it is, and ends at exactly `target` after `ms`, 20 at least. */
  to(target: f64, ms: u32): void {
    this.target = target;
    this.stepsLeft = max<u32>(ms / STEP_MS, 1);
    this.alarm.set(STEP_MS, this);
  }
  /** False in the last call of the callback. */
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
