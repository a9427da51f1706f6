/** Settings and states. */
import * as sdk from "tardigrade/firmware";
import { setShadowWatcher } from "../library/primitives";
import { type Plain, SavedValue } from "./saved-value.ts";

/** A value that the gateway shows. `Written` is a string if the value is parsed from one. */
export interface State<Value, Written = Value> {
  /** The current value. It has always passed the checks of the declaration. */
  readonly value: Value;
  /** Changes the value. A refused one changes nothing, gives false, and is reported as ARGUMENT. */
  set(value: Written): boolean;
  /** Adds a listener for each change, by a user or by the app. It is not called at the start. */
  onChange(listener: (value: Value) => void): void;
}

export interface ValueOptions<Value> {
  /** The name that people see. */
  readonly label?: string;
  /** Returns false to refuse a value. */
  readonly check?: (value: Value) => boolean;
}
export interface BooleanOptions extends ValueOptions<boolean> {
  /** Says what true means, with a device class of Home Assistant such as "door". */
  readonly deviceClass?: string;
}
export interface NumberOptions extends ValueOptions<number> {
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
export interface ChoiceOptions<Choice> extends ValueOptions<NoInfer<Choice>> {
  readonly choices: readonly Choice[];
}
export interface ParseOptions<Value> extends ValueOptions<NoInfer<Value>> {
  /** Turns the string that users write into the app's value. To refuse it, throw or return undefined. */
  readonly parse: (text: string) => Value | undefined;
}
export interface StateOptions {
  /** Lets users set the state, such as to switch a load. */
  readonly isSettable?: boolean;
  /** Keeps the state in flash like a setting. */
  readonly isSaved?: boolean;
}

/**
 * Declares a value that users can set, and that the board keeps in flash. An app can have 16 settings and
 * states. Four of them can be strings, of up to 48 bytes. It needs the capabilities `shadow` and `storage`.
 * @example const mode = setting("mode", "off", { choices: ["off", "heat"] });
 */
export function setting<const Choice extends string>(
  name: string,
  initial: NoInfer<Choice>,
  options: ChoiceOptions<Choice>,
): State<Choice>;
export function setting<Value>(
  name: string,
  initial: string,
  options: ParseOptions<Value>,
): State<Value, string>;
export function setting(name: string, initial: string, options?: ValueOptions<string>): State<string>;
export function setting(name: string, initial: boolean, options?: BooleanOptions): State<boolean>;
export function setting(name: string, initial: number, options?: NumberOptions): State<number>;
/** @setup */
export function setting(name: string, initial: Plain, options?: Options): State<unknown, Plain> {
  return declare(name, initial, options, true).keepInFlash();
}

/**
 * Declares a value that the app reports, such as a door contact. By default, users cannot set it, and it has
 * its initial value after each restart. It needs the capability `shadow`.
 * @example const door = state("doorOpen", false, { deviceClass: "door" });
 */
export function state<const Choice extends string>(
  name: string,
  initial: NoInfer<Choice>,
  options: ChoiceOptions<Choice> & StateOptions,
): State<Choice>;
export function state<Value>(
  name: string,
  initial: string,
  options: ParseOptions<Value> & StateOptions,
): State<Value, string>;
export function state(
  name: string,
  initial: string,
  options?: ValueOptions<string> & StateOptions,
): State<string>;
export function state(
  name: string,
  initial: boolean,
  options?: BooleanOptions & StateOptions,
): State<boolean>;
export function state(name: string, initial: number, options?: NumberOptions & StateOptions): State<number>;
/** @setup */
export function state(name: string, initial: Plain, options?: Options): State<unknown, Plain> {
  const declared = declare(name, initial, options, options?.isSettable === true);
  return options?.isSaved ? declared.keepInFlash() : declared;
}

interface Options extends Omit<NumberOptions, "check">, StateOptions {
  readonly choices?: readonly string[];
  readonly parse?: (text: string) => unknown;
  readonly check?: (value: never) => boolean;
}
type Entry = sdk.StateBool | sdk.StateNumber | sdk.StateText;

const TEXT_BYTES_MAX = 48;
/** It has room for a character more than a state, so that a longer string is seen to be longer. */
const encoded = new sdk.Text(52);
const states: CheckedState[] = [];

function declare(
  name: string,
  initial: Plain,
  options: Options | undefined,
  isSettable: boolean,
): CheckedState {
  for (const other of states)
    if (other.name === name) throw new RangeError("Another setting or state has this name. Rename one.");
  const entry = entryOf(name, initial, options);
  const label = options?.label;
  const deviceClass = options?.deviceClass;
  if (label !== undefined) entry.label(label);
  if (deviceClass !== undefined && !(entry instanceof sdk.StateText)) entry.deviceClass(deviceClass);
  if (isSettable) entry.settable();
  const value = checked(initial, options);
  if (value === undefined)
    throw new RangeError("The initial value must pass its own checks, and a string can have 48 bytes.");
  const declared = new CheckedState(name, entry, options, initial, value);
  states.push(declared);
  setShadowWatcher(takeDesired);
  return declared;
}

function entryOf(name: string, initial: Plain, options: Options | undefined): Entry {
  if (typeof initial === "boolean") return sdk.stateBool(name, initial);
  if (typeof initial === "string") {
    const entry = sdk.stateText(name, initial);
    const choices = options?.choices;
    return choices === undefined ? entry : entry.choices(listOf(choices));
  }
  const entry = sdk.stateNumber(name, initial);
  const min = options?.min;
  const max = options?.max;
  const unit = options?.unit;
  if (min !== undefined && max !== undefined) entry.range(min, max, options?.step ?? 0);
  else if ((min ?? max) !== undefined) throw new RangeError("Give both min and max, or use check.");
  return unit === undefined ? entry : entry.unit(unit);
}

function listOf(choices: readonly string[]): string {
  let list = "";
  for (const choice of choices) {
    if (choice === "" || choice.charCodeAt(0) === 0x20 || choice.includes(","))
      throw new RangeError("A choice must not be empty, begin with a space, or contain a comma.");
    list = list === "" ? choice : `${list},${choice}`;
  }
  return list;
}

/** Returns the value for the app, or undefined if it is refused. */
function checked(written: Plain, options: Options | undefined): unknown {
  let value: unknown = written;
  if (typeof written === "number") {
    const isInRange = written >= (options?.min ?? written) && written <= (options?.max ?? written);
    if (!isInRange || !Number.isFinite(written)) return undefined;
  } else if (typeof written === "string") {
    if (encoded.clear().text(written).length > TEXT_BYTES_MAX) return undefined;
    if (options?.choices?.includes(written) === false) return undefined;
    const parse = options?.parse;
    if (parse !== undefined) value = parsed(written, parse);
  }
  const check = options?.check;
  return value === undefined || check === undefined || check(value as never) ? value : undefined;
}

/** An exception would restart the app, and the gateway would then send the same text again. */
function parsed(text: string, parse: (text: string) => unknown): unknown {
  try {
    return parse(text);
  } catch {
    return undefined;
  }
}

/** Takes all values of a message before it calls a listener, so that none sees only a part of them. */
function takeDesired(): void {
  for (const one of states) one.takeDesired();
  for (const one of states) one.notify();
}

class CheckedState implements State<unknown, Plain> {
  private saved: SavedValue | undefined = undefined;
  private listeners: ((value: unknown) => void)[] | undefined = undefined;
  private hasChanged = false;

  constructor(
    readonly name: string,
    private readonly entry: Entry,
    private readonly options: Options | undefined,
    private written: Plain,
    public value: unknown,
  ) {}

  set(written: Plain): boolean {
    const isTaken = this.take(written);
    this.notify();
    return isTaken;
  }

  onChange(listener: (value: unknown) => void): void {
    this.listeners ??= [];
    this.listeners.push(listener);
  }

  /** A saved value that this version refuses stays in flash, where the app finds it after a rollback. */
  keepInFlash(): CheckedState {
    const saved = new SavedValue(this.name);
    this.set(saved.load(this.written) ?? this.written);
    this.saved = saved;
    return this;
  }

  takeDesired(): void {
    const desired = this.entry.value;
    if (!this.take(desired instanceof sdk.Text ? desired.toString() : desired)) this.report(this.written);
  }

  notify(): void {
    const { listeners, hasChanged } = this;
    this.hasChanged = false;
    if (hasChanged && listeners !== undefined) for (const listener of listeners) listener(this.value);
  }

  private take(written: Plain): boolean {
    if (written === this.written) return true;
    const value = checked(written, this.options);
    if (value === undefined) {
      sdk.reportError(sdk.ARGUMENT, this.name, 0, sdk.WARNING);
      return false;
    }
    this.written = written;
    this.value = value;
    this.hasChanged = true;
    this.saved?.save(written);
    this.report(written);
    return true;
  }

  private report(written: Plain): void {
    const { entry } = this;
    if (entry instanceof sdk.StateBool) entry.report(written === true);
    else if (entry instanceof sdk.StateNumber) entry.report(written as number);
    else entry.report(encoded.clear().text(written as string));
  }
}
