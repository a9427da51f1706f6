/** Groups of settings. */
import { isSmallestForm, lastSlot, mapFields, setFactBit } from "../library/primitives";
import { type Listeners, noteChange, notifyAll, withListener } from "./changes.ts";
import { KeptValue } from "./kept-value.ts";
import { areSame, digestOfGroup, loadField, loadSetting, SavedGroup } from "./saved-value.ts";
import {
  checkInitial,
  claimName,
  type Follower,
  followDesired,
  type Options,
  type Plain,
  passes,
  reportRefusal,
  ShadowEntry,
} from "./shadow-entry.ts";
import type { NumberOptions, State } from "./states.ts";
import { announceText, HAS_CHECK, hasCopy, refuseSaved } from "./versions.ts";

/** A field has an initial value, and the options of a setting of that type except for `check`. */
export interface Field extends Omit<NumberOptions, "check" | "migrate"> {
  readonly migrate?: (saved: boolean | number | string) => boolean | number | string | undefined;
  readonly initial: boolean | number | string;
  readonly choices?: readonly string[];
  readonly parse?: (text: string) => unknown;
}

/** What users and `set()` write into a field. */
export type WrittenField<Declared> = Declared extends { choices: readonly (infer Choice)[] }
  ? Choice
  : Declared extends { initial: string }
    ? string
    : Declared extends { initial: number }
      ? number
      : boolean;

/** The value of a group, in which each field with `parse` is parsed. */
export type GroupValue<Fields> = {
  readonly [Name in keyof Fields]: Fields[Name] extends { parse: (text: string) => infer Parsed }
    ? Exclude<Parsed, undefined>
    : WrittenField<Fields[Name]>;
};

/**
 * Declares settings that are checked, changed and saved together. Users see the field `from` of the group
 * "day" as the setting `dayFrom`, and each field counts as a setting. `set()` takes any of the fields.
 * @example settingGroup("day", { from: { initial: 6 }, to: { initial: 22 } });
 */
export function settingGroup<const Fields extends Record<string, Field>>(
  name: string,
  fields: Fields,
  options?: { readonly check?: (value: NoInfer<GroupValue<Fields>>) => boolean | string },
): State<GroupValue<Fields>, { readonly [Name in keyof Fields]?: WrittenField<Fields[Name]> }>;
/** @setup */
export function settingGroup(
  name: string,
  fields: Record<string, Field>,
  options?: Pick<Options, "check">,
): State<unknown, never> {
  claimName(name);
  const group = new SettingGroup(name, fields, options?.check);
  followDesired(group);
  return group;
}

class SettingGroup implements Follower {
  value: unknown;
  private readonly keys: string[] = [];
  /** This object keeps the declaration's keys for `mapFields`. The app may still change the declaration itself. */
  private readonly blank: unknown;
  private readonly entries: ShadowEntry[] = [];
  private listeners: Listeners | undefined = undefined;
  private readonly saved: SavedGroup;
  private written: Plain[] = [];
  private hasChanged = false;

  constructor(
    private readonly name: string,
    fields: Record<string, Field>,
    private readonly check: Options["check"],
  ) {
    this.blank = isSmallestForm() ? undefined : mapFields(fields, () => undefined, undefined);
    const loaded: Plain[] = [];
    const kept: KeptValue[] | undefined = isSmallestForm() ? undefined : [];
    for (const key in fields) {
      const field = fields[key];
      const entry = new ShadowEntry(name + capitalized(key), field.initial, field, true);
      this.keys.push(key);
      this.entries.push(entry);
      this.written.push(field.initial);
      if (kept === undefined) {
        // A field that the saved group lacks may have been a setting of its own.
        const saved = loadField(name, key, loadSetting(entry, field.initial));
        loaded.push(checkedOrReported(entry, saved, false) !== undefined ? saved : field.initial);
        continue;
      }
      const one = new KeptValue(entry, field.initial, name, key);
      if (check !== undefined) announceText(HAS_CHECK, name);
      kept.push(one);
      loaded.push(one.load());
    }
    this.value = checkInitial(this.checked(this.written, false));
    if (kept === undefined) this.take(loaded, false);
    else this.takeLoaded(loaded, kept);
    this.hasChanged = false;
    this.saved = new SavedGroup(name, this.keys, this.written, kept);
    if (kept?.some((one) => one.needsWrite)) this.saved.saveNow(this.written);
  }

  /** Each field fits, but the group's check may still refuse them together. */
  private takeLoaded(loaded: Plain[], kept: readonly KeptValue[]): void {
    const fits = this.take(loaded, true);
    for (let at = 0; at < kept.length; at += 1)
      setFactBit(lastSlot() - kept.length + 1 + at, fits && kept[at].isKept);
    if (fits) return;
    refuseSaved(this.name, digestOfGroup(this.name));
    for (const one of kept) one.forget();
    if (!hasCopy(this.name)) return;
    const copied = kept.map((one) => one.loadCopy());
    this.take(copied, true);
  }

  set(changes: Readonly<Record<string, Plain | undefined>>): boolean {
    const isTaken = this.take(
      this.keys.map((key, at) => changes[key] ?? this.written[at]),
      false,
    );
    this.save();
    this.notify();
    return isTaken;
  }

  onChange(listener: (value: unknown) => void): void {
    this.listeners = withListener(this.listeners, listener);
  }

  takeDesired(): void {
    const desired = this.entries.map((entry) => entry.read());
    if (!this.take(desired, !isSmallestForm())) {
      if (!isSmallestForm())
        for (let at = 0; at < desired.length; at += 1)
          if (desired[at] !== this.written[at]) this.entries[at].refuse(desired[at], this.written[at]);
      this.report();
    }
    this.save();
  }

  notify(): void {
    if (!this.hasChanged) return;
    this.hasChanged = false;
    noteChange();
    const { listeners } = this;
    if (listeners !== undefined) notifyAll(listeners, this.value);
  }

  private take(written: Plain[], isQuiet: boolean): boolean {
    if (areSame(written, this.written)) return true;
    const value = this.checked(written, isQuiet);
    if (value === undefined) return false;
    this.written = written;
    this.value = value;
    this.hasChanged = true;
    this.report();
    return true;
  }

  /** Returns the value for the app. If a field or the group refuses it, this reports which one did, unless `isQuiet`. */
  private checked(written: readonly Plain[], isQuiet: boolean): unknown {
    const { entries, check } = this;
    const values: unknown[] = [];
    for (let at = 0; at < entries.length; at += 1) {
      const field = checkedOrReported(entries[at], written[at], isQuiet);
      if (field === undefined) return undefined;
      values.push(field);
    }
    const value = this.objectOf(values);
    if (passes(value, check)) return value;
    if (!isQuiet) reportRefusal(this.name);
    return undefined;
  }

  /**
   * A literal declaration gives its values a fixed shape, so the app needs no dictionary. That takes code for each
   * field, which would enlarge the smallest form of an app that has dictionaries anyway.
   */
  private objectOf(values: unknown[]): unknown {
    if (!isSmallestForm()) return mapFields(this.blank as Record<string, undefined>, takeFirst, values);
    const object: Record<string, unknown> = {};
    for (let at = 0; at < values.length; at += 1) object[this.keys[at]] = values[at];
    return object;
  }

  private report(): void {
    for (let at = 0; at < this.entries.length; at += 1) this.entries[at].report(this.written[at]);
  }

  /** Like a single setting, a timed field is saved with the value at its timer's end. */
  private save(): void {
    const finals = this.entries.map((entry, at) => entry.readFinal(this.written[at]));
    if (areSame(finals, this.written) || this.checked(finals, false) !== undefined) this.saved.save(finals);
  }
}

function takeFirst(_key: string, _blank: undefined, values: unknown[]): unknown {
  return values.shift();
}

function checkedOrReported(entry: ShadowEntry, written: Plain, isQuiet: boolean): unknown {
  const value = entry.checked(written);
  if (value === undefined && !isQuiet) reportRefusal(entry.name);
  return value;
}

/** `toUpperCase()` would add Unicode's tables to the app. */
function capitalized(key: string): string {
  const first = key.charCodeAt(0);
  return first >= 0x61 && first <= 0x7a ? String.fromCharCode(first - 0x20) + key.slice(1) : key;
}
