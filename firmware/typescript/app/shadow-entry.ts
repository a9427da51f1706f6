/** An entry of the shadow with its checks. Settings, states and switches are made of these. */
import * as sdk from "tardigrade/firmware";
import { setShadowWatcher } from "../library/primitives";
import { refuseValue } from "./app-data.ts";
import type { FieldOptions } from "./fields.ts";
import type { FormerOptions } from "./versions.ts";

export type Plain = boolean | number | string;

/** The options of all types of entries. states.ts describes them. */
export interface Options extends FormerOptions<never, unknown> {
  readonly label?: string;
  readonly deviceClass?: string;
  readonly min?: number;
  readonly max?: number;
  readonly step?: number;
  readonly unit?: string;
  readonly choices?: readonly string[];
  readonly check?: (value: never) => boolean | string;
  readonly fields?: Readonly<Record<string, FieldOptions>>;
  readonly wasStoredAs?: string | false;
}

export interface Follower {
  takeDesired(): void;
  notify(): void;
}
interface Name {
  readonly name: string;
  readonly before: Name | undefined;
}
interface Link {
  readonly follower: Follower;
  next: Link | undefined;
}
type Entry = sdk.StateBool | sdk.StateNumber | sdk.StateText;

const TEXT_BYTES_MAX = 48;
/** It has room for a character more than a state, so that a longer string is seen to be longer. */
const encoded = new sdk.Text(52);
/** The names and the followers are chains, so that an app without arrays needs no code for them. */
let names: Name | undefined;
let followers: Link | undefined;
let lastFollower: Link | undefined;
/** What the app's `check` has said against the value that it refused last. */
let reason = "";

export class ShadowEntry {
  private readonly entry: Entry;

  constructor(
    readonly name: string,
    initial: Plain,
    readonly options: Options | undefined,
    isSettable: boolean,
  ) {
    claimName(name);
    const entry = entryOf(name, initial, options);
    const label = options?.label;
    const deviceClass = options?.deviceClass;
    if (label !== undefined) entry.label(label);
    if (deviceClass !== undefined && !(entry instanceof sdk.StateText)) entry.deviceClass(deviceClass);
    if (isSettable) entry.settable();
    this.entry = entry;
  }

  /** Returns what the system holds, which may be a desired value that is not checked yet. */
  read(): Plain {
    const { value } = this.entry;
    return value instanceof sdk.Text ? value.toString() : value;
  }

  /** Returns the value with which a timer will replace the present one, or else `present`. */
  readFinal(present: Plain): Plain {
    const { entry } = this;
    return entry instanceof sdk.StateText ? present : entry.finalValue;
  }

  report(written: Plain): void {
    const { entry } = this;
    if (entry instanceof sdk.StateBool) entry.report(written === true);
    else if (entry instanceof sdk.StateNumber) entry.report(written as number);
    else entry.report(encoded.clear().text(written as string));
  }

  accepts(written: Plain): boolean {
    const { options } = this;
    if (typeof written === "number") {
      const min = options?.min;
      const max = options?.max;
      if (min !== undefined && max !== undefined && !(written >= min && written <= max)) return false;
      if (!Number.isFinite(written)) return false;
    } else if (typeof written === "string") {
      if (encoded.clear().text(written).length > TEXT_BYTES_MAX) return false;
      if (options?.choices?.includes(written) === false) return false;
    }
    return passes(written, options?.check);
  }

  /** Only the app can explain such a rule. The gateway itself explains a range and choices. */
  hasOwnRule(): boolean {
    return this.options?.check !== undefined;
  }

  /** Answers a desired value that was refused. */
  refuse(refused: Plain, kept: Plain): void {
    refuseValue(this.name, reason || "The app does not accept this value.", refused, kept);
  }
}

function passes(value: unknown, check: Options["check"]): boolean {
  if (check === undefined) return true;
  const verdict = check(value as never);
  if (typeof verdict === "string") reason = verdict;
  return typeof verdict !== "string" && verdict;
}

export function claimName(name: string): void {
  for (let other = names; other !== undefined; other = other.before)
    if (other.name === name) throw new RangeError("Another setting or state has this name. Rename one.");
  names = { name, before: names };
}

export function followDesired(follower: Follower): void {
  const link = { follower, next: undefined };
  const last = lastFollower;
  if (last === undefined) followers = link;
  else last.next = link;
  lastFollower = link;
  setShadowWatcher(takeDesired);
}

export function checkInitial(entry: ShadowEntry, initial: Plain): void {
  if (!entry.accepts(initial))
    throw new RangeError("The initial value must pass its own checks, and a string can have 48 bytes.");
}

export function reportRefusal(name: string): void {
  sdk.reportError(sdk.ARGUMENT, name, 0, sdk.WARNING);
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

/** Takes all values of a message before it calls a listener, so that none sees only a part of them. */
function takeDesired(): void {
  for (let link = followers; link !== undefined; link = link.next) {
    reason = "";
    link.follower.takeDesired();
  }
  for (let link = followers; link !== undefined; link = link.next) link.follower.notify();
}
