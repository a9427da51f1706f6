/**
 * Outputs and analog inputs. A switch has a wanted level and a real one, and its state always shows the real one. While
 * the two differ, its slot holds -1 or 2 instead of 0 or 1. Each desired value then differs from the slot, so that an
 * "off" reaches a switch that is still waiting to start.
 */
import * as sdk from "tardigrade/firmware";
import { countRun, lastSlot, readLevel, reportLevel, setFactBit } from "../library/primitives";
import { refuseValue, WAITING } from "./app-data.ts";
import { turnsOf } from "./buses/turns.ts";
import { noteChange } from "./changes.ts";
import { loadValue, SavedValue, wasFound } from "./saved-value.ts";
import { followDesired, ShadowEntry } from "./shadow-entry.ts";

const DAY_MS = 86_400_000;
/** The board enforces `maxOnMs` itself, and the switch looks this often whether it has. */
const TRIP_LOOK_MS = 100;
const PROGRESS_MS = 1000;

export interface SwitchOptions {
  /** The level of the pin at which the load is off. Most relay modules are off at the high level. */
  readonly offLevel: "low" | "high";
  /** The name that people see. */
  readonly label?: string;
  /** A device class of Home Assistant, such as "running". */
  readonly deviceClass?: string;
  /** Lets people and automations switch it. It then needs `afterPowerCut`. */
  readonly isSettable?: boolean;
  /**
   * What it does after a power cut or any other restart. "restore" needs the capability `storage`, and does not continue
   * a timed run. The default is the safe state.
   */
  readonly afterPowerCut?: "off" | "on" | "restore";
  /** What the board does with the load when the app stops. The default is "off". */
  readonly safeState?: "off" | "on";
  /** It stays in its safe state for this time after a restart. Different times start several loads in turn. */
  readonly startAfterMs?: number;
  /** It rests for this time before each start, also the first. */
  readonly minOffMs?: number;
  readonly minOnMs?: number;
  /** The board switches the load off after this time (up to a day). It stays off until it is switched off too. */
  readonly maxOnMs?: number;
}

interface Run {
  readonly ms: number;
  readonly end: (isComplete: boolean) => void;
  readonly progress: ((percent: number) => void) | undefined;
  /** It is undefined until the load is on. */
  startMs: number | undefined;
}

/**
 * A load on a pin, with the state that shows it. A request that the minimum times do not allow yet waits, until a later
 * one replaces it. It counts among the 16 settings and states, and needs the capabilities `pins` and `shadow`.
 * @example const pump = new Switch("pump", 7, { offLevel: "high", isSettable: true, afterPowerCut: "restore" });
 */
export class Switch {
  private readonly pin: sdk.Output;
  private readonly entry: ShadowEntry;
  private readonly slot: number;
  private readonly isSafeOn: boolean;
  private readonly saved: SavedValue | undefined;
  private listeners: ((isOn: boolean) => void)[] | undefined = undefined;
  private wanted: boolean;
  /** The app has asked for the wanted level, and not the gateway. */
  private isOwn = false;
  private level: boolean;
  private isTripped = false;
  private hasChanged = false;
  /** The number in its slot. */
  private shown = 0;
  /** The uptime from which the level may change. */
  private readyMs: number;
  private timer = 0;
  private run: Run | undefined = undefined;

  /** @setup */
  constructor(
    private readonly name: string,
    pin: number,
    private readonly options: SwitchOptions,
  ) {
    const { minOnMs = 0, minOffMs = 0, startAfterMs = 0, maxOnMs = 0, afterPowerCut, safeState } = options;
    const isSafeOn = safeState === "on";
    if (!(Math.min(minOnMs, minOffMs, startAfterMs) >= 0 && minOnMs <= (maxOnMs || DAY_MS)))
      throw new RangeError("The times must be 0 or more, and minOnMs at most a day and at most maxOnMs.");
    if (isSafeOn && maxOnMs > 0)
      throw new RangeError('A switch with the safe state "on" cannot have maxOnMs.');
    if (options.isSettable && afterPowerCut === undefined)
      throw new RangeError('A settable switch needs afterPowerCut: "off", "on" or "restore".');
    // For the board, "off" is the level that is safe.
    this.pin = new sdk.Output(pin, (options.offLevel === "high") !== isSafeOn ? sdk.HIGH : sdk.LOW, maxOnMs);
    this.entry = new ShadowEntry(name, isSafeOn, options, options.isSettable === true);
    this.slot = lastSlot();
    this.isSafeOn = isSafeOn;
    this.level = isSafeOn;
    this.readyMs = sdk.now() / 1000 + Math.max(startAfterMs, isSafeOn ? 0 : minOffMs);
    const isRestored = afterPowerCut === "restore";
    this.wanted = isRestored ? (loadValue(name, isSafeOn) as boolean) : (afterPowerCut ?? safeState) === "on";
    // What it has declared stands, so the gateway does not repeat an older decision.
    setFactBit(this.slot, !isRestored || wasFound());
    this.saved = isRestored ? new SavedValue(name, this.wanted) : undefined;
    followDesired(this);
    this.apply(false);
    this.hasChanged = false;
  }

  /** Whether the load really is on. */
  get isOn(): boolean {
    return this.pin.isOn !== this.isSafeOn;
  }
  /** The level that was last asked for. */
  get isWanted(): boolean {
    return this.wanted;
  }
  /** Whether the board has switched the load off because of `maxOnMs`. Switching it off ends that. */
  get hasTripped(): boolean {
    return this.isTripped;
  }

  /** Switches now, or when the minimum times allow. `isUrgent` overrides them on the way to the safe state. */
  write(on: boolean, isUrgent?: boolean): void {
    this.want(on, true);
    this.apply(isUrgent === true);
    this.notify();
  }

  /**
   * Switches on for this time, from `minOnMs` to a day, and then off. It waits for earlier runs and for `minOffMs`, and
   * no update restarts the board meanwhile. It gives false if the load was switched off early, or a call is reported.
   */
  async runFor(ms: number, progress?: (percent: number) => void): Promise<boolean> {
    if (!(ms >= (this.options.minOnMs ?? 0) && ms <= DAY_MS)) return this.fail(sdk.ARGUMENT);
    const turn = turnsOf(this).join();
    if (turn !== undefined) await turn;
    if (this.run !== undefined) return this.fail(sdk.PART_BUSY);
    countRun(1);
    const isComplete = await new Promise<boolean>((end) => {
      this.run = { ms, end, progress, startMs: undefined };
      this.write(true);
    });
    countRun(-1);
    turnsOf(this).pass();
    return isComplete;
  }

  /** Adds a listener for each change of the real level. */
  onChange(listener: (isOn: boolean) => void): void {
    this.listeners ??= [];
    this.listeners.push(listener);
  }

  /** @internal */
  takeDesired(): void {
    const desired = readLevel(this.slot, false);
    if (desired > 0 && desired !== this.shown && this.isTripped)
      refuseValue(this.name, "It was on for too long. Switch it off once to reset it.", true, false);
    else if (desired !== this.shown) this.want(desired > 0, false);
    this.apply(false);
  }

  /** @internal */
  notify(): void {
    if (!this.hasChanged) return;
    this.hasChanged = false;
    noteChange();
    const { listeners } = this;
    if (listeners !== undefined) for (const listener of listeners) listener(this.level);
  }

  private want(on: boolean, isOwn: boolean): void {
    if (on !== this.wanted) this.isOwn = isOwn;
    this.wanted = on;
    if (!on) this.endRun(false);
  }

  private apply(isUrgent: boolean): void {
    const nowMs = sdk.now() / 1000;
    const before = this.level;
    const { run } = this;
    if (run?.startMs !== undefined && nowMs >= run.startMs + run.ms) {
      this.endRun(true);
      this.want(false, true);
    }
    this.noteTrip(nowMs);
    if (this.isTripped && !this.wanted) {
      this.isTripped = false;
      this.pin.write(false);
    }
    const mayChange = nowMs >= this.readyMs || (isUrgent && this.wanted === this.isSafeOn);
    if (this.wanted !== this.level && !this.isTripped && mayChange) {
      this.pin.write(this.wanted !== this.isSafeOn);
      this.setLevel(this.wanted, nowMs);
      this.noteTrip(nowMs);
    }
    if (this.isTripped) this.endRun(false);
    this.hasChanged ||= this.level !== before;
    this.report(this.level !== before);
    this.lookAgain(nowMs);
  }

  private noteTrip(nowMs: number): void {
    if (this.options.maxOnMs === undefined || !this.level || this.isOn) return;
    this.isTripped = true;
    this.isOwn = true;
    this.setLevel(false, nowMs);
  }

  private setLevel(level: boolean, nowMs: number): void {
    this.level = level;
    this.readyMs = nowMs + ((level ? this.options.minOnMs : this.options.minOffMs) ?? 0);
  }

  private report(hasChanged: boolean): void {
    const { slot, level, wanted } = this;
    const isWaiting = wanted !== level && !this.isTripped;
    // The app decides by changing the level, or by calling off a change that was still waiting.
    const isDecision = this.isOwn && (hasChanged || (wanted === level && this.shown !== +level));
    this.shown = wanted === level ? +level : level ? 2 : -1;
    if (reportLevel(slot, this.shown, isDecision) < 0) this.reportToOlderSystem();
    setFactBit(WAITING + slot, isWaiting);
    // A restart drops the timer of "on for an hour" and a run, so the flash gets the value at their end.
    const final = readLevel(slot, true);
    this.saved?.save(
      !this.isTripped && this.run === undefined && (final === this.shown ? wanted : final > 0),
    );
  }

  /** A system before protocol 1.19 knows only 0 and 1. It gets the wanted level, so that no "off" is lost. */
  private reportToOlderSystem(): void {
    this.shown = +(this.wanted && !this.isTripped);
    this.entry.report(this.shown === 1);
  }

  private lookAgain(nowMs: number): void {
    const { run, level } = this;
    let nextMs = this.wanted !== level && !this.isTripped ? this.readyMs : Infinity;
    if (level && this.options.maxOnMs !== undefined) nextMs = Math.min(nextMs, nowMs + TRIP_LOOK_MS);
    if (level && run !== undefined) {
      run.startMs ??= nowMs;
      run.progress?.((100 * (nowMs - run.startMs)) / (run.ms || 1));
      nextMs = Math.min(nextMs, run.startMs + run.ms, nowMs + PROGRESS_MS);
    }
    clearTimeout(this.timer);
    if (nextMs === Infinity) return;
    this.timer = setTimeout(() => this.write(this.wanted), Math.ceil(Math.min(nextMs - nowMs, DAY_MS)));
  }

  private endRun(isComplete: boolean): void {
    this.run?.end(isComplete);
    this.run = undefined;
  }

  private fail(code: number): boolean {
    sdk.reportError(code, this.name, 0, sdk.WARNING);
    return false;
  }
}
