/** The wake-ups of a battery app. firmware/system/duty-cycle.ts decides at which of them the board connects. */
import * as sdk from "tardigrade/firmware";
import { beginCycle, sleepInCycle, useDutyCycle, usePowerDown } from "../library/primitives";
import { onAnyChange } from "./changes.ts";
import { askSoon, skipPatience, waitsForGateway } from "./first-start.ts";

/** These follow firmware/system/duty-cycle.ts. The causes below the first are the numbers of pins. */
const BY_TIMER = 64;
const BY_START = 65;
const BY_FAILURE = 66;
const AS_USUAL = 0;
const WITH_ALARM = 1;
const WITH_FAILURE = 2;

const AWAKE_MS_DEFAULT = 30_000;
const PERIOD_MS_MIN = 1000;
const PERIOD_MS_MAX = 49 * 86_400_000;
/** It stands in for a function's result that is out of range, and is reported. */
const STAND_IN_MS = 900_000;
/** The edges of a bouncing contact cause one wake-up. */
const SETTLE_MS = 20;
/** A replacement that needs longer for its settings waits for a person, and must not drain its battery meanwhile. */
const FIRST_WAIT_MS_MAX = 120_000;
const LOOK_MS = 50;

export interface DutyCycleOptions {
  /** The time from the end of one wake-up to the next, from 1 s to 49 days. A function can follow a setting. */
  readonly everyMs: number | (() => number);
  /** The longest time between two connections. By default the board connects at each wake-up. */
  readonly connectEveryMs?: number | (() => number);
  /** Each change at one of these inputs wakes the board too. */
  readonly wakeBy?: readonly sdk.Edges[];
  /** Work that takes longer ends like an exception. The default is 30 s. Connecting does not count. */
  readonly maxAwakeMs?: number;
}

export interface WakeUp {
  /** It is "start" after power-on, a reset and an update. */
  readonly cause: "start" | "timer" | "pin";
  /** The pin that has woken the board. */
  readonly pin: number | undefined;
  /** Makes the board connect at the end of this wake-up, as for an alarm. */
  readonly connectNow: () => void;
}

/** It exists before any code of the app runs, so that the board also sleeps if that code fails. */
const power = new sdk.Sleep();
let isDeclared = false;

/**
 * Runs `work` at each wake-up with the radio off, connects when that is due, and sleeps in between. An ESP32 powers
 * down, so setup() runs again each time. A Pico sleeps lightly. After an exception the board sleeps as usual. It needs the
 * capability `sleep`.
 * @example dutyCycle({ everyMs: 900_000, connectEveryMs: 6 * 3_600_000 }, () => level.record(probe.volts()));
 * @setup
 */
export function dutyCycle(options: DutyCycleOptions, work: (wakeUp: WakeUp) => unknown): void {
  if (isDeclared) throw new Error("An app can have only one dutyCycle().");
  isDeclared = true;
  usePowerDown();
  useDutyCycle();
  new DutyCycle(options, work).begin();
}

class DutyCycle {
  private isWorking = false;
  private ending = AS_USUAL;
  /** The cause of the wake-up that waits for its turn. */
  private nextCause: number | undefined = undefined;
  private everyMs = 0;
  private connectEveryMs = 0;

  constructor(
    private readonly options: DutyCycleOptions,
    private readonly work: (wakeUp: WakeUp) => unknown,
  ) {}

  begin(): void {
    this.readTimes();
    for (const input of this.options.wakeBy ?? []) {
      power.wakeBy(input, true);
      power.wakeBy(input, false);
      input.onEdge(() => this.wake(input.pin));
    }
    power.onWake((pin) => this.wake(pin < 0 ? BY_TIMER : pin));
    // The gateway brings settings while the board is about to leave.
    onAnyChange(() => {
      if (!this.isWorking && this.nextCause === undefined && this.readTimes()) this.sleep();
    });
    const cause = beginCycle();
    if (cause < 0) throw new Error("The board has refused dutyCycle().");
    this.wake(cause);
  }

  private wake(cause: number): void {
    if (this.nextCause !== undefined) return;
    this.nextCause = cause;
    if (!this.isWorking) setTimeout(() => void this.run(), cause < BY_TIMER ? SETTLE_MS : 0);
  }

  private async run(): Promise<void> {
    const cause = this.nextCause ?? BY_TIMER;
    this.nextCause = undefined;
    this.isWorking = true;
    if (cause !== BY_START) skipPatience();
    else
      for (let ms = 0; ms < FIRST_WAIT_MS_MAX && waitsForGateway(); ms += LOOK_MS) await sdk.sleep(LOOK_MS);
    const limit = setTimeout(() => {
      throw new Error("The wake-up has taken longer than maxAwakeMs.");
    }, this.options.maxAwakeMs ?? AWAKE_MS_DEFAULT);
    // Work that has just failed would fail again, and record twice what it had recorded by then.
    this.ending = cause === BY_FAILURE ? WITH_FAILURE : AS_USUAL;
    if (cause !== BY_FAILURE)
      await this.work({
        cause: cause < BY_TIMER ? "pin" : cause === BY_START ? "start" : "timer",
        pin: cause < BY_TIMER ? cause : undefined,
        connectNow: () => {
          this.ending = WITH_ALARM;
        },
      });
    clearTimeout(limit);
    this.isWorking = false;
    this.readTimes();
    askSoon();
    this.sleep();
    // A pin has changed during the work.
    if (this.nextCause === undefined) return;
    power.end();
    setTimeout(() => void this.run(), SETTLE_MS);
  }

  /** Returns whether they have changed. */
  private readTimes(): boolean {
    const everyMs = timeOf(this.options.everyMs);
    const connectEveryMs = timeOf(this.options.connectEveryMs ?? everyMs);
    const haveChanged = everyMs !== this.everyMs || connectEveryMs !== this.connectEveryMs;
    this.everyMs = everyMs;
    this.connectEveryMs = connectEveryMs;
    return haveChanged;
  }

  private sleep(): void {
    sleepInCycle(power, this.everyMs, this.connectEveryMs, this.ending);
  }
}

function timeOf(time: number | (() => number)): number {
  const ms = typeof time === "function" ? time() : time;
  if (ms >= PERIOD_MS_MIN && ms <= PERIOD_MS_MAX) return Math.round(ms);
  if (typeof time !== "function")
    throw new RangeError("everyMs and connectEveryMs must be from 1,000 ms to 49 days.");
  // An exception would stop the app, and a stopped app takes no better setting.
  sdk.reportError(sdk.ARGUMENT, "dutyCycle", 0);
  return STAND_IN_MS;
}
