/**
 * Outputs and analog inputs. The app, people, timed runs and interlocks all ask one load for a level, and the load
 * cannot always follow at once. So a request changes only the switch's state, and `step()` alone drives the pin.
 *
 *            on               it has rested, and is not held off
 *     OFF ◄──────► STARTING ────────────────────────────────────► ON ──── maxOnMs ────► TRIPPED
 *      ▲     off                                               on ▲│ off                   │ off
 *      │            it has run long enough, or it is urgent       │▼                       │
 *      ├────────────────────────────────────────────────────── STOPPING                    │
 *      └───────────────────────────────────────────────────────────────────────────────────┘
 *
 * A hold forces the level and leaves the request, so ON becomes STARTING while the switch is held off. Runs exist only
 * in STARTING and ON. An "off", a trip and a hold end them all, including those that wait.
 */
import * as sdk from "tardigrade/firmware";
import { countRun, lastSlot, readLevel, reportLevel, setFactBit } from "../library/primitives";
import { newPromise, type PromiseObject, resolvePromise } from "../library/promise.ts";
import { refuseValue, WAITING } from "./app-data.ts";
import { noteChange } from "./changes.ts";
import { addWaiter, endWait, waitsForSettings } from "./first-start.ts";
import type { Duty } from "./group/duty.ts";
import { loadValue, SavedValue, wasFound } from "./saved-value.ts";
import { followDesired, ShadowEntry } from "./shadow-entry.ts";
import { DUTY, GATEWAY, type Holds, SwitchLink } from "./switch-link.ts";
import { joinTask, type Task } from "./tasks.ts";

const DAY_MS = 86_400_000;
/** The board enforces `maxOnMs` itself, and the switch looks this often whether it has. */
const TRIP_LOOK_MS = 100;
const PROGRESS_MS = 1000;
/** A further run fails, and is reported as PART_BUSY. */
const RUNS_MAX = 8;
/** Only so many runs of one command are noted in flash, because an endless loop would wear it out. */
const NOTED_RUNS_MAX = 16;

/** In each state's number, one bit says that "on" is wanted, and one that the load is on. */
const WANTED = 1;
const RUNNING = 2;
const OFF = 0;
const STARTING = 1;
const STOPPING = 2;
const ON = 3;
const TRIPPED = 5;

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
   * What it does after a power cut or any other restart. "restore" does not continue a timed run.
   * The default is the safe state.
   */
  readonly afterPowerCut?: "off" | "on" | "restore";
  /** What the board does with the load when the app stops. The default is "off". */
  readonly safeState?: "off" | "on";
  /** It stays in its safe state for this time after a restart. Different times start several loads in turn. */
  readonly startAfterMs?: number;
  /** It rests for this time before each start, also the first. */
  readonly minOffMs?: number;
  readonly minOnMs?: number;
  /** The board switches the load off after this time (up to a day). It stays off until it is switched off or reset. */
  readonly maxOnMs?: number;
  /** It is held off while this board does not have the duty of its group. That overrides `minOnMs`. */
  readonly duty?: Duty;
}

interface Run {
  readonly ms: number;
  /** It gets whether the run was complete. */
  readonly ended: PromiseObject;
  readonly progress: ((percent: number) => void) | undefined;
  readonly task: Task | undefined;
  /** It is undefined until the load is on. */
  startMs: number | undefined;
  next: Run | undefined;
}

/**
 * A load on a pin, with the state that shows it. A request that the minimum times or a hold do not allow yet waits, until
 * a later one replaces it. It counts among the settings and states, and needs the capabilities `pins` and `shadow`.
 * A hold outlasts a restart, so the build gives an app with a switch the capability `storage` too.
 * @example const pump = new Switch("pump", 7, { offLevel: "high", isSettable: true, afterPowerCut: "restore" });
 */
export class Switch {
  private readonly pin: sdk.Output;
  private readonly slot: number;
  private readonly isSafeOn: boolean;
  private readonly saved: SavedValue | undefined;
  private readonly link: SwitchLink;
  private readonly holds: Holds;
  private listeners: ((isOn: boolean) => void)[] | undefined = undefined;
  private state: number = OFF;
  /** The run that has its turn. Those that wait follow it. */
  private run: Run | undefined = undefined;
  /** The app has asked for the wanted level, and not the gateway. */
  private isOwn = false;
  /** The listeners have not heard of the present level. */
  private hasChanged = false;
  /** The number in its slot. */
  private shown = 0;
  /** The uptime from which the level may change. */
  private readyMs: number;
  private timer = 0;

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
    new ShadowEntry(name, isSafeOn, options, options.isSettable === true);
    this.slot = lastSlot();
    this.isSafeOn = isSafeOn;
    this.readyMs = sdk.now() / 1000 + Math.max(startAfterMs, isSafeOn ? 0 : minOffMs);
    const isRestored = afterPowerCut === "restore";
    const wanted = isRestored
      ? (loadValue(name, isSafeOn) as boolean)
      : (afterPowerCut ?? safeState) === "on";
    // What it has declared stands, so the gateway does not repeat an older decision.
    setFactBit(this.slot, !isRestored || wasFound());
    this.saved = isRestored ? new SavedValue(name, wanted) : undefined;
    const link = new SwitchLink(this, name, pin, this.slot, isSafeOn);
    this.link = link;
    this.holds = link.holds;
    this.state = link.wasTripped ? TRIPPED : (isSafeOn ? RUNNING : 0) | (wanted ? WANTED : 0);
    followDesired(this);
    addWaiter(this);
    options.duty?.tie(this);
    this.step(false);
    this.hasChanged = false;
  }

  /** Whether the load really is on. */
  get isOn(): boolean {
    return this.pin.isOn !== this.isSafeOn;
  }
  /** The level that was last asked for. */
  get isWanted(): boolean {
    return (this.state & WANTED) !== 0;
  }
  /** Whether the board has switched the load off because of `maxOnMs`. Switching it off ends that. */
  get hasTripped(): boolean {
    return this.state === TRIPPED;
  }
  /** Whether something outside the app, such as an interlock, keeps the load at its level. */
  get isHeld(): boolean {
    return this.holds.levelOf() !== undefined;
  }

  /**
   * Switches now, or when the minimum times allow. `isUrgent` overrides them on the way to the safe state. An "off" ends
   * all runs, also those that wait.
   */
  write(on: boolean, isUrgent?: boolean): void {
    this.want(on, true);
    this.step(isUrgent === true);
    this.notify();
  }

  /**
   * Switches on for this time, from `minOnMs` to a day, and then off. It waits for earlier runs and for `minOffMs`, and
   * no update restarts the board meanwhile. It gives false if the load is switched off, trips or is held, or if the call
   * is reported as wrong. The command or the scheduled time that has started the run then fails, and `progress` gets how
   * far the load has come.
   */
  async runFor(ms: number, progress?: (percent: number) => void): Promise<boolean> {
    const task = joinTask();
    const run: Run = { ms, ended: newPromise(), progress, task, startMs: undefined, next: undefined };
    const refusal = this.enqueue(run);
    countRun(1);
    if (refusal !== 0) sdk.reportError(refusal, this.name, 0, sdk.WARNING);
    // An async handler that does not wait for the run has been answered by then.
    else if (task !== undefined) setTimeout(() => this.report(false), 1);
    // A run that a trip or a hold has ended already fails before its handler returns.
    const isOpen = refusal === 0 && run.ended.value !== false;
    // The library's class is the `Promise` of an app, which TypeScript does not know.
    const isComplete = isOpen && (await (run.ended as object as Promise<boolean>));
    countRun(-1);
    if (!isComplete && progress !== undefined) {
      // A load that keeps its minimum time runs on.
      const endMs = this.state === STOPPING ? this.readyMs : sdk.now() / 1000;
      const { startMs } = run;
      if (startMs !== undefined) progress(Math.min((100 * (endMs - startMs)) / (ms || 1), 100));
    }
    if (!isComplete && task !== undefined) {
      task.failure ??= `The switch ${this.name} ${this.causeOf(refusal)}.`;
      if (!task.isWatched) sdk.reportError(sdk.COMMAND_FAILED, this.name, 0, sdk.WARNING);
    }
    task?.leave();
    return isComplete;
  }

  /**
   * Ends the hold of an interlock, for a person at the board whose gateway is gone. A gateway whose interlock is still
   * engaged holds the switch again. It also ends the wait of a replacement board for its settings.
   */
  endHold(): void {
    endWait();
    this.setHold(GATEWAY, undefined);
  }

  /** Adds a listener for each change of the real level. */
  onChange(listener: (isOn: boolean) => void): void {
    this.listeners ??= [];
    this.listeners.push(listener);
  }

  /** Forces a level at once, or with undefined ends this holder's hold. @internal */
  setHold(holder: number, level: boolean | undefined): void {
    if (this.holds.levelOf(holder) === level) return;
    this.holds.set(holder, level);
    this.isOwn = false;
    this.step(false);
    noteChange();
    this.notify();
  }

  /** Works like `setHold()`, but leaves the listeners to a later `notify()`. @internal */
  followDuty(isMine: boolean): void {
    if (this.isSafeOn) throw new RangeError('A switch with a duty cannot have the safe state "on".');
    this.holds.set(DUTY, isMine ? undefined : false);
    this.isOwn = false;
    this.step(false);
  }

  /** @internal */
  followWait(): void {
    if (waitsForSettings()) this.isOwn = false;
    this.write(this.isWanted);
  }

  /** @internal */
  takeDesired(): void {
    const desired = readLevel(this.slot, false);
    if (desired !== this.shown) {
      if (desired > 0 && this.state === TRIPPED)
        refuseValue(this.name, "It was on for too long. Switch it off once to reset it.", true, false);
      else this.want(desired > 0, false);
    }
    this.step(false);
  }

  /** @internal */
  notify(): void {
    for (;;) {
      if (this.hasChanged) {
        this.hasChanged = false;
        noteChange();
        const { listeners } = this;
        if (listeners !== undefined) for (const listener of listeners) listener((this.state & RUNNING) !== 0);
      }
      if (this.run === undefined || this.isWanted) return;
      // The next run takes its turn only now, so that a listener can still call it off.
      this.want(true, true);
      this.step(false);
    }
  }

  /** Returns the code with which the run is refused, or 0. */
  private enqueue(run: Run): number {
    if (!(run.ms >= (this.options.minOnMs ?? 0) && run.ms <= DAY_MS)) return sdk.ARGUMENT;
    let last: Run | undefined;
    let count = 0;
    for (let one = this.run; one !== undefined; one = one.next) {
      last = one;
      count = (count + 1) | 0;
    }
    if (count === RUNS_MAX) return sdk.PART_BUSY;
    if (last === undefined) this.run = run;
    else last.next = run;
    this.write(true);
    return 0;
  }

  private causeOf(refusal: number): string {
    if (refusal !== 0)
      return refusal === sdk.ARGUMENT ? "cannot run for that time" : "has too many runs waiting";
    if (this.state === TRIPPED) return "was on for too long, and must be reset";
    return this.isHeld ? "is held" : "was switched off early";
  }

  private want(on: boolean, isOwn: boolean): void {
    const { state } = this;
    if (!on) this.endRuns();
    if (on === this.isWanted) return;
    this.isOwn = isOwn;
    this.state = (state ^ WANTED) & ON;
    // The system refuses every "on" after a trip, until it gets an "off".
    if (state === TRIPPED) this.pin.write(false);
  }

  private endRuns(): void {
    for (let run = this.run; run !== undefined; run = run.next) resolvePromise(run.ended, false);
    this.run = undefined;
  }

  private step(isUrgent: boolean): void {
    const nowMs = sdk.now() / 1000;
    const before = this.state;
    const held = this.holds.levelOf();
    const { run } = this;
    if (run?.startMs !== undefined && nowMs >= run.startMs + run.ms) {
      resolvePromise(run.ended, true);
      this.run = run.next;
      this.state = STOPPING;
      this.isOwn = true;
    }
    this.noteTrip(nowMs);
    if (this.state !== TRIPPED) {
      if (held !== undefined && this.run !== undefined) this.want(false, true);
      // A new board that waits for its settings keeps its runs waiting too.
      const forced = held ?? (waitsForSettings() ? this.isSafeOn : undefined);
      const level = forced ?? this.isWanted;
      const mayChange =
        forced !== undefined || nowMs >= this.readyMs || (isUrgent && level === this.isSafeOn);
      if (level !== ((this.state & RUNNING) !== 0) && mayChange) {
        this.pin.write(level !== this.isSafeOn);
        this.enter(this.state ^ RUNNING, nowMs);
        this.noteTrip(nowMs);
      }
    }
    if (this.run !== undefined && this.state === TRIPPED) this.endRuns();
    const hasChanged = ((this.state ^ before) & RUNNING) !== 0;
    this.hasChanged ||= hasChanged;
    this.report(hasChanged || held !== undefined);
    this.lookAgain(nowMs);
  }

  /** A load that was stopping anyway does not trip. */
  private noteTrip(nowMs: number): void {
    if (this.options.maxOnMs === undefined || (this.state & RUNNING) === 0 || this.isOn) return;
    if (this.state === STOPPING) this.pin.write(false);
    this.isOwn = true;
    this.enter(this.state === STOPPING ? OFF : TRIPPED, nowMs);
  }

  /** Enters a state with the other level, whose minimum time begins now. */
  private enter(state: number, nowMs: number): void {
    this.state = state;
    this.readyMs = nowMs + (((state & RUNNING) !== 0 ? this.options.minOnMs : this.options.minOffMs) ?? 0);
  }

  /**
   * The slot shows the real level. While another is wanted, it holds -1 or 2 instead of 0 or 1. Each desired value then
   * differs from the slot, so that an "off" reaches a switch that is still waiting to start.
   */
  private report(hasActed: boolean): void {
    const { slot, state } = this;
    const isHeadedOn = state === STARTING || state === ON;
    // The app decides by changing the level, or by calling off a change that was still waiting.
    const isDecision = this.isOwn && (hasActed || state === OFF || state === ON);
    this.shown = state === OFF ? 0 : state === ON ? 1 : state === STOPPING ? 2 : -1;
    reportLevel(slot, this.shown, isDecision);
    setFactBit(WAITING + slot, state === STARTING || state === STOPPING);
    // A restart drops the timer of "on for an hour" and a run, so the flash gets the value at their end.
    const final = this.saved === undefined ? 0 : readLevel(slot, true);
    this.saved?.save(
      state !== TRIPPED && this.run === undefined && (final === this.shown ? isHeadedOn : final > 0),
    );
    this.link.update(this.hasUnwatchedRun());
  }

  /** Nobody else would notice that a restart has ended a run whose command is already answered. */
  private hasUnwatchedRun(): boolean {
    for (let run = this.run; run !== undefined; run = run.next) {
      const { task } = run;
      if (task !== undefined && !task.isWatched && task.runCount <= NOTED_RUNS_MAX) return true;
    }
    return false;
  }

  private lookAgain(nowMs: number): void {
    const { run, state } = this;
    const isFree = this.holds.levelOf() === undefined && !waitsForSettings();
    const isWaiting = (state === STARTING || state === STOPPING) && isFree;
    let nextMs = isWaiting ? this.readyMs : Infinity;
    if (this.options.maxOnMs !== undefined && (state & RUNNING) !== 0)
      nextMs = Math.min(nextMs, nowMs + TRIP_LOOK_MS);
    let passedMs: number | undefined;
    if (run !== undefined && state === ON) {
      run.startMs ??= nowMs;
      passedMs = nowMs - run.startMs;
      nextMs = Math.min(nextMs, run.startMs + run.ms, nowMs + PROGRESS_MS);
    }
    clearTimeout(this.timer);
    if (nextMs !== Infinity)
      this.timer = setTimeout(() => this.write(this.isWanted), Math.ceil(Math.min(nextMs - nowMs, DAY_MS)));
    // This comes last, because the app may switch in its callback.
    if (passedMs !== undefined) run?.progress?.((100 * passedMs) / (run.ms || 1));
  }
}
