/** Motors. Each class hides the status codes of one of the SDK's drivers. */
import * as sdk from "tardigrade/firmware";
import { Servo as ServoDriver } from "tardigrade/firmware/drivers/servo";
import { Stepper as StepperDriver } from "tardigrade/firmware/drivers/stepper";
import { succeeded } from "./status.ts";

const POSITION_MAX = 1_000_000_000;

/** A hobby servo, which is limp until the first `write()`. It needs the capability `pins`. */
export class Servo {
  private readonly driver: ServoDriver;

  /** The options are the pulses for 0° and 180°, by default 1,000 and 2,000 µs. @setup */
  constructor(pin: number, options?: { lowUs?: number; highUs?: number }) {
    this.driver = new ServoDriver(pin, options?.lowUs ?? 1000, options?.highUs ?? 2000);
  }
  /** Turns to an angle, which is limited to 0 to 180. NaN is reported, and changes nothing. */
  write(degrees: number): void {
    succeeded(this.driver.write(Math.min(Math.max(degrees, 0), 180)), "servo");
  }
  /** Ends the pulses, so that the servo stops holding its angle. */
  release(): void {
    this.driver.release();
  }
}

export interface MoveOptions {
  /** The top speed in steps a second, from 1 to 5,000. The default is 200. */
  readonly speed?: number;
  /** In steps a second per second, at least 1. The default is 1,000. */
  readonly acceleration?: number;
}

/** A stepper motor, which accelerates and brakes evenly. It needs the capability `pins`. */
export class Stepper {
  private readonly driver: StepperDriver;

  /** Takes the pins STEP and DIR of a driver such as the A4988, or IN1 to IN4 of a ULN2003. @setup */
  constructor(step: number, dir: number, in3 = -1, in4 = -1) {
    this.driver = new StepperDriver(step, dir, in3, in4);
  }
  /** The steps since the start. You can set it while the motor rests, for example at a limit switch. */
  get position(): number {
    return this.driver.position;
  }
  set position(steps: number) {
    this.driver.position = steps;
  }
  get isMoving(): boolean {
    return this.driver.isMoving;
  }
  /**
   * Moves to a position within a billion steps of 0, and returns whether the motor arrived there. A call
   * during another move, or with a number out of range, is reported.
   */
  async moveTo(position: number, options?: MoveOptions): Promise<boolean> {
    const { driver } = this;
    const target = Math.round(position);
    if (driver.isMoving) return succeeded(-sdk.PART_BUSY, "stepper");
    if (!(Math.abs(target) <= POSITION_MAX)) return succeeded(-sdk.ARGUMENT, "stepper");
    driver.speed = options?.speed ?? 200;
    driver.acceleration = options?.acceleration ?? 1000;
    return succeeded(await driver.moveTo(target), "stepper") && driver.position === target;
  }
  /** Brakes, and ends the move before its target. */
  stop(): void {
    this.driver.stop();
  }
}
