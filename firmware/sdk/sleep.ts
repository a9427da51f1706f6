/** Sleep mode, for boards that run on batteries. */
import { Alarm, AlarmListener } from "./alarm";
import { announce, USES_WAKE_PIN } from "./announce";
import { EdgeListener, Edges } from "./edges";
import { hasPlainOutput } from "./plain-output";
import * as tardi from "./tardi";

/**
 * Puts the board to sleep, and needs the capability `sleep`. During sleep, `every()` timers and the link
 * pause, so the gateway cannot reach the board, and shows a board on a serial line as offline. Variables and
 * outputs keep their values, and `after()` and edges keep working.
 */
export class Sleep implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private isAsleep: bool = false;
  /** Bit sets of the pins that wake the board. */
  private rising: u32 = 0;
  private falling: u32 = 0;
  private woken: ((pin: i32) => void) | null = null;

  constructor() {
    // From now on, the board sleeps by itself if the app is stopped.
    tardi.sleep(0);
  }

  /** Sets the callback for waking up. It receives the pin that woke the board, or -1 if the time ran out. */
  onWake(callback: (pin: i32) => void): void {
    this.woken = callback;
  }
  /** Wakes the board whenever `input` changes to `level`. Call this in setup() only. */
  wakeBy(input: Edges, level: bool): void {
    announce(USES_WAKE_PIN, input.pin);
    input.listen(new WakePin(this, input.pin, level));
    if (level) this.rising |= 1 << input.pin;
    else this.falling |= 1 << input.pin;
  }
  /**
   * Sleeps for `ms` (up to 49 days) after the current callback returns. With 0, it sleeps until a pin wakes
   * it. The board first sends its messages, takes what waits at the gateway, and says when it will return.
   * Returns 0 or -CAPABILITY_DENIED.
   */
  begin(ms: u32): i32 {
    const status = tardi.sleep(max<u32>(ms, 1));
    if (status < 0) return status;
    this.isAsleep = true;
    if (ms > 0) this.alarm.set(ms, this);
    else this.alarm.cancel();
    return 0;
  }
  /**
   * Works like `begin(0)`, but then switches all outputs off and powers the chip down as far as it can.
   * A pin of `wakeBy()` restarts the board, and setup() runs again. Waiting messages and `retained()` are kept, but other
   * variables are not. An edge that comes while the board still sends calls `onWake` instead. Returns 0,
   * -CAPABILITY_DENIED, -NOT_SUPPORTED, or -ARGUMENT if no pin could wake the board.
   */
  powerDown(): i32 {
    const status = this.begin(0);
    return status < 0 ? status : this.deepened(tardi.power_down(this.rising, this.falling));
  }
  /**
   * Works like `powerDown()`, but the board also restarts `ms` (up to 49 days) after this call. On an ESP32
   * this is deep sleep, which keeps the waiting messages and the time. A Pico without Wi-Fi has no timer for
   * it, and returns -NOT_SUPPORTED.
   */
  powerDownFor(ms: u32): i32 {
    const status = this.begin(0);
    return status < 0 ? status : this.deepened(tardi.power_down_for(this.rising, this.falling, ms));
  }
  /** @internal */
  sleepInCycle(ms: u32, connectEveryMs: u32, ending: u32): void {
    this.isAsleep = true;
    this.alarm.set(ms, this);
    tardi.cycle_sleep(this.rising | this.falling, ms, connectEveryMs, ending);
  }
  private deepened(status: i32): i32 {
    this.isAsleep = status == 0;
    if (status < 0) tardi.sleep(0);
    return status;
  }
  /** Wakes the board, which reconnects to the gateway. Each `every()` timer next runs one period later. */
  end(pin: i32 = -1): void {
    if (!this.isAsleep) return;
    this.isAsleep = false;
    this.alarm.cancel();
    tardi.sleep(0);
    const woken = this.woken;
    if (woken !== null) woken(pin);
  }
  /** @internal */
  onAlarm(): void {
    this.end();
  }
}

/** Begins a duty cycle (firmware/typescript/app/duty-cycle.ts), and returns the cause of this wake-up. */
export function beginCycle(): i32 {
  return tardi.cycle_begin();
}
export function sleepInCycle(sleep: usize, ms: u32, connectEveryMs: u32, ending: u32): void {
  changetype<Sleep>(sleep).sleepInCycle(ms, connectEveryMs, ending);
}

class WakePin implements EdgeListener {
  constructor(
    private readonly sleep: Sleep,
    private readonly pin: u32,
    private readonly level: bool,
  ) {}
  onEdge(level: bool, _atUs: u64): void {
    if (level == this.level) this.sleep.end(this.pin);
  }
}

/** These indexes of stored numbers select other calls. */
const POWERED_SLOT: u32 = 0xffff_fffc;
const POWER_DOWN_SLOT: u32 = 0xffff_fffd;
const DESPITE_OUTPUTS: u32 = 2;

function readPowerMs(slot: u32, keepsPower: bool): f64 {
  if (keepsPower) return tardi.stored_read(slot | DESPITE_OUTPUTS, 0);
  return hasPlainOutput ? 0 : tardi.stored_read(slot, 0);
}

/**
 * Returns for how long a part has had power before this boot, if the boot has ended a power-down of a board with
 * Wi-Fi, and otherwise 0. An output may have switched the part off, so an app that has one needs `keepsPower`.
 */
export function poweredBeforeBootMs(keepsPower: bool): f64 {
  return readPowerMs(POWERED_SLOT, keepsPower);
}
/** Works like `poweredBeforeBootMs()`, but counts only the power-down itself. */
export function lastPowerDownMs(keepsPower: bool): f64 {
  return readPowerMs(POWER_DOWN_SLOT, keepsPower);
}
