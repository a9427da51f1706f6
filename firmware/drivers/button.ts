/** A button or switch between a pin and ground. */
import { Alarm, AlarmListener, EdgeListener, Edges, PULL_UP, reported } from "tardigrade/firmware";

const DOUBLE_CLICK_MS: u32 = 300;
const LONG_PRESS_MS: u32 = 800;

/** A level counts when it has held for `bounceMs`. Capability `pins`. `status`: that of Edges. */
export class Button implements EdgeListener, AlarmListener {
  readonly status: i32;
  /** One that is closed at the start is so after `bounceMs`, and makes no click. */
  isPressed: bool = false;
  private readonly input: Edges;
  private readonly settled: Alarm = new Alarm();
  private readonly gestures: Gestures = new Gestures();
  private changed: ((isPressed: bool) => void) | null = null;
  private hasMoved: bool = false;
  private level: bool = true;

  constructor(
    pin: u32,
    private readonly bounceMs: u32 = 20,
  ) {
    const input = new Edges(pin, PULL_UP);
    this.input = input;
    this.status = reported(input.status, "button", pin);
    input.listen(this);
    if (input.status == 0) this.settled.set(bounceMs, this);
  }
  onChange(callback: (isPressed: bool) => void): void {
    this.changed = callback;
  }
  /** At the release; 300 ms later where double clicks are wanted too. */
  onClick(callback: () => void): void {
    this.gestures.click = callback;
  }
  onDoubleClick(callback: () => void): void {
    this.gestures.doubleClick = callback;
  }
  /** When it has been held for 800 ms; no click follows. */
  onLongPress(callback: () => void): void {
    this.gestures.longPress = callback;
  }

  /** @internal */
  onEdge(level: bool, _atUs: u64): void {
    this.hasMoved = true;
    this.level = level;
    this.settled.set(this.bounceMs, this);
  }
  /** @internal */
  onAlarm(): void {
    const isPressed = !(this.hasMoved ? this.level : this.input.read());
    if (isPressed == this.isPressed) return;
    this.isPressed = isPressed;
    const changed = this.changed;
    if (changed !== null) changed(isPressed);
    if (this.hasMoved) this.gestures.take(isPressed);
  }
}

class Gestures implements AlarmListener {
  click: (() => void) | null = null;
  doubleClick: (() => void) | null = null;
  longPress: (() => void) | null = null;
  private readonly alarm: Alarm = new Alarm();
  private presses: i32 = 0;
  private isDown: bool = false;

  take(isDown: bool): void {
    this.isDown = isDown;
    this.alarm.cancel();
    if (isDown) {
      this.presses += 1;
      if (this.longPress !== null) this.alarm.set(LONG_PRESS_MS, this);
    } else if (this.presses == 1 && this.doubleClick !== null) this.alarm.set(DOUBLE_CLICK_MS, this);
    else if (this.presses > 0) this.onAlarm();
  }
  onAlarm(): void {
    const callback = this.isDown ? this.longPress : this.presses == 1 ? this.click : this.doubleClick;
    this.presses = 0;
    if (callback !== null) callback();
  }
}
