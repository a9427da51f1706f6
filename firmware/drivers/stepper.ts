/** A stepper motor behind a driver with STEP and DIR (A4988, DRV8825, TMC2209), or behind a ULN2003. */
import {
  Alarm,
  AlarmListener,
  ARGUMENT,
  exactNow,
  LOW,
  now,
  Output,
  PART_BUSY,
  reported,
  waitMicroseconds,
} from "tardigrade/firmware";

const SPEED_MAX: f64 = 5000;
/** The length of a pulse on STEP, and how long DIR is stable before it. */
const PULSE_US: u32 = 5;

/**
 * Give the pins of STEP and DIR, or the four pins of IN1 to IN4 of a ULN2003, whose coils are then off at
 * rest. The motor accelerates and brakes evenly. While other callbacks run or flash is erased, steps come
 * late, but they never come in a burst. `status` is that of Output.
 */
export class Stepper implements AlarmListener {
  readonly status: i32;
  /** The steps since the start. You can set it while the motor rests, for example at a limit switch. */
  position: i32 = 0;
  /** The top speed in steps a second, from 1 to 5,000. */
  speed: f64 = 200;
  /** In steps a second per second, at least 1. */
  acceleration: f64 = 1000;
  private readonly outputs: StaticArray<Output>;
  private readonly alarm: Alarm = new Alarm();
  private done: ((status: i32) => void) | null = null;
  private direction: i32 = 1;
  private phase: i32 = 0;
  /** Steps of this move: those made, those left, and those that it takes to reach the top speed. */
  private made: u32 = 0;
  private left: u32 = 0;
  private ramp: u32 = 0;
  private firstUs: f32 = 0;
  private shortestUs: u32 = 0;

  constructor(step: u32, dir: u32, in3: i32 = -1, in4: i32 = -1) {
    const outputs = new StaticArray<Output>(in3 < 0 ? 2 : 4);
    let status = 0;
    for (let at = 0; at < outputs.length; at += 1) {
      outputs[at] = new Output(at == 0 ? step : at == 1 ? dir : u32(at == 2 ? in3 : in4), LOW);
      status = min(status, outputs[at].status);
    }
    this.outputs = outputs;
    this.status = reported(status, "stepper", step);
  }
  get isMoving(): bool {
    return this.alarm.isSet;
  }
  /**
   * Moves to a position, and calls `done` with 0 when the motor rests. Returns 0, -PART_BUSY while it moves,
   * or -ARGUMENT if `speed` or `acceleration` is out of range.
   */
  moveTo(target: i32, done: (status: i32) => void): i32 {
    if (this.status < 0) return this.status;
    if (this.isMoving) return -PART_BUSY;
    if (!(this.speed >= 1 && this.speed <= SPEED_MAX && this.acceleration >= 1)) return -ARGUMENT;
    this.direction = target < this.position ? -1 : 1;
    this.made = 0;
    this.left = u32((target - this.position) * this.direction);
    // After n steps, the speed is the root of 2 * acceleration * n.
    this.ramp = u32((this.speed * this.speed) / (2 * this.acceleration));
    this.firstUs = 1e6 / sqrt(f32(2 * this.acceleration));
    this.shortestUs = u32(1e6 / this.speed);
    this.done = done;
    this.alarm.set(1, this);
    return 0;
  }
  /** Brakes, and ends the move before its target. */
  stop(): void {
    this.left = min(this.left, min(this.made, this.ramp));
  }
  /** @internal */
  onAlarm(): void {
    if (this.left == 0) return this.rest();
    const lateUs = u32(exactNow() - now());
    this.advance();
    const fromEnd = max<u32>(min(this.made, this.left), 1);
    const waitUs = fromEnd > this.ramp ? this.shortestUs : u32(this.firstUs / sqrt(f32(fromEnd)));
    // The motor could not follow steps that catch up with a delay.
    this.alarm.setMicroseconds(max(waitUs, lateUs + waitUs - waitUs / 4), this);
  }

  private advance(): void {
    const outputs = this.outputs;
    this.position += this.direction;
    this.phase += this.direction;
    this.made += 1;
    this.left -= 1;
    if (outputs.length == 4) {
      for (let coil = 0; coil < 4; coil += 1) outputs[coil].write(((coil - this.phase) & 3) < 2);
      return;
    }
    outputs[1].write(this.direction > 0);
    waitMicroseconds(PULSE_US);
    outputs[0].write(true);
    waitMicroseconds(PULSE_US);
    outputs[0].write(false);
  }
  private rest(): void {
    for (let at = 0; at < this.outputs.length; at += 1) this.outputs[at].write(false);
    const done = this.done;
    if (done !== null) done(0);
  }
}
