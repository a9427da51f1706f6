/**
 * Runs a sensor driver as a sequence of steps with waits between them, because an app cannot block. The guide
 * is docs/guides/write-a-driver.md.
 */
import { PART_BUSY } from "../../assembly/errors/codes.generated";
import { Alarm, AlarmListener } from "./alarm";
import { reportError } from "./telemetry";
import { exactNow } from "./timer";

/**
 * Room for the step itself. A wait counts from the step's end, which differs between boards; with this added
 * to its beginning, the next step is due at the same time on all.
 */
const STEP_MS: u32 = 25;

/** A driver's state machine. */
export interface Driver {
  /**
   * Runs one step; the first is number 0. Returns the milliseconds to wait before the next step, 0 after the
   * last step, or a negative error code.
   */
  step(step: i32): i32;
}

/**
 * Runs a driver's steps, at least 25 ms apart. A failed run sends one error record with `name` and `detail`.
 * The same error is not reported again until a run has had a different outcome.
 */
export class Steps implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private driver: Driver | null = null;
  private done: ((status: i32) => void) | null = null;
  private next: i32 = 0;
  private readyUs: u64 = 0;
  /** The outcome of the last run: 0, or a negative error code. */
  status: i32 = 0;

  constructor(
    private readonly name: string,
    private readonly detail: i64,
  ) {}

  get isRunning(): bool {
    return this.driver !== null;
  }
  /**
   * Starts the driver after the current callback, and calls `done` with the outcome. Returns 0, or -PART_BUSY
   * if a run is still in progress.
   */
  run(driver: Driver, done: ((status: i32) => void) | null): i32 {
    if (this.isRunning) return -PART_BUSY;
    this.driver = driver;
    this.done = done;
    this.next = 0;
    this.alarm.set(0, this);
    return 0;
  }
  /** @internal */
  onAlarm(): void {
    if (exactNow() < this.readyUs) return this.alarm.set(STEP_MS, this);
    const result = changetype<Driver>(this.driver).step(this.next);
    this.next += 1;
    if (result > 0) {
      this.readyUs = exactNow() + <u64>result * 1000;
      return this.alarm.set(result + STEP_MS, this);
    }
    if (result < 0 && result != this.status) reportError(-result, this.name, this.detail);
    this.status = result;
    this.driver = null;
    const done = this.done;
    if (done !== null) done(result);
  }
}

/** Returns `status`, and sends an error record if it is negative. Use it for errors in a driver's set-up. */
export function reported(status: i32, name: string, detail: i64): i32 {
  if (status < 0) reportError(-status, name, detail);
  return status;
}
