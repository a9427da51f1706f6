/** Sleep for batteries. */
import { Alarm, AlarmListener } from "./alarm";
import { EdgeListener, Edges } from "./edges";
import * as tardi from "./tardi";

/**
 * Capability `sleep`. While the board sleeps, `every()` and the link rest: the gateway cannot reach it, and
 * at a serial line shows it offline. Variables, outputs, `after()` and edges go on.
 */
export class Sleep implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private isAsleep: bool = false;
  private woken: ((pin: i32) => void) | null = null;

  /** `callback` gets the pin that woke the board, or -1 when the time was up. */
  onWake(callback: (pin: i32) => void): void {
    this.woken = callback;
  }
  /** Ends each sleep when `input` changes to `level`. In setup() only. */
  wakeBy(input: Edges, level: bool): void {
    input.listen(new WakePin(this, input.pin, level));
  }
  /**
   * Sleeps for `ms` (up to 49 days; 0: until a pin wakes it) when the callback returns. The batch is sent,
   * and the gateway has 0.25 to 3 s to store what the board holds. 0, or -CAPABILITY_DENIED.
   */
  begin(ms: u32): i32 {
    const status = tardi.sleep(1);
    if (status < 0) return status;
    this.isAsleep = true;
    if (ms > 0) this.alarm.set(ms, this);
    else this.alarm.cancel();
    return 0;
  }
  /** Wakes the board, which says hello again. Each `every()` is due one period later. */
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
