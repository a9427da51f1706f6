/** The ultrasonic distance sensor HC-SR04. An interrupt times its echo, so the app does not wait for it. */
import {
  Driver,
  EdgeListener,
  Edges,
  Output,
  PART_MISSING,
  SENSOR_RANGE,
  Steps,
  waitMicroseconds,
} from "tardigrade/firmware";

const TRIGGER_US: u32 = 10;
/** With the pause between two steps, this makes the 60 ms that one measurement needs. */
const ECHO_MS: i32 = 35;
const METERS_MIN: f64 = 0.015;
const METERS_MAX: f64 = 4.5;

/** A sensor on the pins TRIG and ECHO. On a supply of 5 V, ECHO needs a divider down to 3.3 V. */
export class HcSr04 implements Driver, EdgeListener {
  /** 0.02 to 4; NaN after a fault. */
  meters: f64 = NaN;
  /** The temperature of the air. Set it if you know it, because six degrees change the result by 1 %. */
  celsius: f64 = 20;
  private readonly trigger: Output;
  private readonly echo: Edges;
  private readonly steps: Steps;
  private roseUs: u64 = 0;
  private widthUs: u32 = 0;

  constructor(trig: u32, echo: u32) {
    this.trigger = new Output(trig);
    this.echo = new Edges(echo);
    this.steps = new Steps("hc-sr04", echo);
    this.echo.listen(this);
  }
  /** Calls `done` after 61 ms with 0, -PART_MISSING, or -SENSOR_RANGE if nothing is within its range. */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.begin() : this.collect();
    if (status < 0) this.meters = NaN;
    return status;
  }
  /** @internal */
  onEdge(level: bool, atUs: u64): void {
    if (level) this.roseUs = atUs;
    else if (this.roseUs != 0) this.widthUs = u32(atUs - this.roseUs);
  }

  private begin(): i32 {
    if (this.echo.status < 0) return this.echo.status;
    // The part still waits for the echo of the last measurement.
    if (this.echo.read()) return -SENSOR_RANGE;
    this.roseUs = 0;
    this.widthUs = 0;
    this.trigger.write(true);
    waitMicroseconds(TRIGGER_US);
    const status = this.trigger.write(false);
    return status < 0 ? status : ECHO_MS;
  }
  private collect(): i32 {
    if (this.roseUs == 0) return -PART_MISSING;
    this.meters = (f64(this.widthUs) * (331.3 + 0.606 * this.celsius)) / 2e6;
    return this.meters >= METERS_MIN && this.meters <= METERS_MAX ? 0 : -SENSOR_RANGE;
  }
}
