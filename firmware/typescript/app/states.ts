/** Settings and states. */
import { lastSlot, powersDown, reportSwitch, setFactBit, useSettings } from "../library/primitives";
import { type Listeners, noteChange, notifyAll, withListener } from "./changes.ts";
import type { ArgumentValues, Column, WrittenRow } from "./fields.ts";
import { KeptValue } from "./kept-value.ts";
import { RetainedState } from "./retained-state.ts";
import { refuseUnsaved, SavedValue } from "./saved-value.ts";
import {
  checkInitial,
  type Follower,
  followDesired,
  type Options,
  type Plain,
  reportRefusal,
  ShadowEntry,
} from "./shadow-entry.ts";
import { TableSetting } from "./table-setting.ts";
import type { FormerOptions } from "./versions.ts";

/** A value that the gateway shows. `Written` is what `set()` takes, such as a row without its defaults. */
export interface State<Value, Written = Value> {
  /** The current value. It has always passed the checks of the declaration. */
  readonly value: Value;
  /** Changes the value. A refused one changes nothing, gives false, and is reported as ARGUMENT. */
  set(value: Written): boolean;
  /** Adds a listener for each change, by a user or by the app. It is not called at the start. */
  onChange(listener: (value: Value) => void): void;
}

/** A list or a record as an earlier version has saved it. If `wasNamed` names a single value, take it as `unknown`. */
export type SavedTable<Value> = Value extends readonly unknown[] ? readonly SavedRow[] : SavedRow;
export type SavedRow = Readonly<Record<string, boolean | number | string | undefined>>;

export interface ValueOptions<Value> {
  /** The name that people see. */
  readonly label?: string;
  /** To refuse a value, return the reason, which the person who asked for it gets to read, or false. */
  readonly check?: (value: Value) => boolean | string;
}
export interface StoredOptions {
  /**
   * Until it is first saved, the setting has the number that an earlier version of the app kept with `stored()` under
   * this name. It then counts among the 16 stored numbers. So does a setting with `wasNamed`, unless this is false.
   */
  readonly wasStoredAs?: string | false;
}
export interface BooleanOptions
  extends ValueOptions<boolean>,
    StoredOptions,
    FormerOptions<boolean | number | string, boolean> {
  /** Says what true means, with a device class of Home Assistant such as "door". */
  readonly deviceClass?: string;
}
export interface NumberOptions
  extends ValueOptions<number>,
    StoredOptions,
    FormerOptions<boolean | number | string, number> {
  /** Give both `min` and `max`, or neither. A number must be finite in any case. */
  readonly min?: number;
  readonly max?: number;
  /** The step of a slider from `min` to `max`. Values between two steps are accepted too. */
  readonly step?: number;
  /** The unit in UCUM style, such as "Cel". */
  readonly unit?: string;
  /** A device class of Home Assistant, such as "temperature". */
  readonly deviceClass?: string;
}
export interface TextOptions extends ValueOptions<string>, FormerOptions<boolean | number | string, string> {}
export interface ChoiceOptions<Choice>
  extends ValueOptions<NoInfer<Choice>>,
    FormerOptions<boolean | number | string, NoInfer<Choice>> {
  readonly choices: readonly Choice[];
}
export interface TableOptions<Columns, Value>
  extends ValueOptions<NoInfer<Value>>,
    Omit<FormerOptions<SavedTable<NoInfer<Value>>, object>, "wasUnit"> {
  /** The columns of the list or the record. People edit it as a table, whose JSON can have 1,024 bytes. */
  readonly fields: Columns;
}
export interface StateOptions {
  /** Lets users set the state, such as to switch a load. */
  readonly isSettable?: boolean;
  /** Keeps the state in flash like a setting. */
  readonly isSaved?: boolean;
}

/**
 * Declares a value that users can set, and that the board keeps in flash. An app can have 16 settings and
 * states. Four of them can be lists, records, or strings of up to 48 bytes. The large layout and Wi-Fi boards allow
 * 64 and 16. It needs the capabilities `shadow` and `storage`.
 * @example const mode = setting("mode", "off", { choices: ["off", "heat"] });
 */
export function setting<const Choice extends string>(
  name: string,
  initial: NoInfer<Choice>,
  options: ChoiceOptions<Choice>,
): State<Choice>;
export function setting<const Columns extends Record<string, Column>>(
  name: string,
  initial: readonly NoInfer<WrittenRow<Columns>>[],
  options: TableOptions<Columns, readonly ArgumentValues<Columns>[]>,
): State<readonly ArgumentValues<Columns>[], readonly WrittenRow<Columns>[]>;
export function setting<const Columns extends Record<string, Column>>(
  name: string,
  initial: NoInfer<WrittenRow<Columns>>,
  options: TableOptions<Columns, ArgumentValues<Columns>>,
): State<ArgumentValues<Columns>, WrittenRow<Columns>>;
export function setting(name: string, initial: string, options?: TextOptions): State<string>;
export function setting(name: string, initial: boolean, options?: BooleanOptions): State<boolean>;
export function setting(name: string, initial: number, options?: NumberOptions): State<number>;
/** @setup */
export function setting(name: string, initial: Plain | object, options?: Options): State<unknown, never> {
  useSettings();
  if (typeof initial === "object")
    return new TableSetting(name, initial, options?.fields ?? {}, options?.label, options?.check, options);
  return declare(name, initial, options, true, undefined).keepInFlash();
}

/**
 * Declares a value that the app reports, such as a door contact. By default, users cannot set it, and it has
 * its initial value after each restart, except after a power-down. It needs the capability `shadow`.
 * @example const door = state("doorOpen", false, { deviceClass: "door" });
 */
export function state<const Choice extends string>(
  name: string,
  initial: NoInfer<Choice>,
  options: ChoiceOptions<Choice> & StateOptions,
): State<Choice>;
export function state(name: string, initial: string, options?: TextOptions & StateOptions): State<string>;
export function state(
  name: string,
  initial: boolean,
  options?: BooleanOptions & StateOptions,
): State<boolean>;
export function state(name: string, initial: number, options?: NumberOptions & StateOptions): State<number>;
/** @setup */
export function state(name: string, initial: Plain, options?: Options & StateOptions): State<unknown, Plain> {
  const isSettable = options?.isSettable === true;
  // A settable state may stand for a load, which a power-down switches off. The gateway sends its value again.
  const retained =
    powersDown() && !isSettable && !options?.isSaved ? new RetainedState(name, initial) : undefined;
  const declared = declare(name, initial, options, isSettable, retained);
  // With the status 64, the gateway does not take it for a setting when it restores those of a replaced board.
  if (isSettable) reportSwitch(lastSlot(), 64);
  return options?.isSaved ? declared.keepInFlash() : declared;
}

function declare(
  name: string,
  initial: Plain,
  options: Options | undefined,
  isSettable: boolean,
  retained: RetainedState | undefined,
): CheckedState {
  const first = retained === undefined ? initial : retained.read(initial);
  const entry = new ShadowEntry(name, first, options, isSettable);
  checkInitial(entry, initial);
  const declared = new CheckedState(entry, first);
  // A field would take room in each state of every app.
  if (retained !== undefined) declared.onChange(() => retained.write(declared.value));
  followDesired(declared);
  return declared;
}

class CheckedState implements State<unknown, Plain>, Follower {
  private saved: SavedValue | undefined = undefined;
  private listeners: Listeners | undefined = undefined;
  private hasChanged = false;

  constructor(
    private readonly entry: ShadowEntry,
    public value: Plain,
  ) {}

  set(written: Plain): boolean {
    const isTaken = this.take(written, false);
    this.save(false);
    this.notify();
    return isTaken;
  }

  onChange(listener: (value: unknown) => void): void {
    this.listeners = withListener(this.listeners, listener);
  }

  /** A saved value that this version refuses stays in flash, where the app finds it after a rollback. */
  keepInFlash(): CheckedState {
    const kept = new KeptValue(this.entry, this.value);
    this.take(kept.load(), false);
    this.hasChanged = false;
    const saved = new SavedValue(this.entry.name, this.value, kept);
    this.saved = saved;
    setFactBit(lastSlot(), kept.isKept);
    if (kept.needsWrite) saved.write();
    return this;
  }

  /** The gateway takes a reported value for a kept one, so a value that cannot be saved is refused. */
  takeDesired(): void {
    const { entry, value, hasChanged } = this;
    const desired = entry.read();
    const hasReason = entry.hasOwnRule();
    if (!this.take(desired, hasReason)) {
      if (hasReason) entry.refuse(desired, value);
      entry.report(value);
    }
    const status = this.save(true);
    if (status >= 0) return;
    this.value = value;
    this.hasChanged = hasChanged;
    refuseUnsaved(entry.name, status, desired, value);
    entry.report(value);
  }

  notify(): void {
    if (!this.hasChanged) return;
    this.hasChanged = false;
    noteChange();
    const { listeners } = this;
    if (listeners !== undefined) notifyAll(listeners, this.value);
  }

  private take(written: Plain, isQuiet: boolean): boolean {
    if (written === this.value) return true;
    if (!this.entry.accepts(written)) {
      if (!isQuiet) reportRefusal(this.entry.name);
      return false;
    }
    this.value = written;
    this.hasChanged = true;
    this.entry.report(written);
    return true;
  }

  /** A restart drops the timer of "on for an hour", so the flash gets the value at the timer's end. */
  private save(mayGiveUp: boolean): number {
    const { saved, entry, value } = this;
    if (saved === undefined) return 0;
    const final = entry.readFinal(value);
    if (final !== value && !entry.accepts(final)) return 0;
    if (mayGiveUp) return saved.attempt(final);
    saved.save(final);
    return 0;
  }
}
