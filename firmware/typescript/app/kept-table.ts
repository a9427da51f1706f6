/** Loads a list or a record by the rule of versions.ts, and converts its columns for the flash. */
import { wasConverted } from "../library/primitives";
import { digestOf } from "./app-data.ts";
import type { FieldOptions } from "./fields.ts";
import { countUnfit, waitForValue } from "./first-start.ts";
import { SavedBytes } from "./saved-bytes.ts";
import { digestOfPlain, fieldsOf, findAnywhere, findSetting, findTotal, foundValue } from "./saved-value.ts";
import { Scale } from "./scale.ts";
import {
  announceText,
  COLUMN,
  type FormerOptions,
  hasCopy,
  isNotTakenOver,
  isOnTrial,
  needsCopy,
  noteCopy,
  noteTakenOver,
  refuseSaved,
  WAS_UNIT,
} from "./versions.ts";

export type Row = Record<string, unknown>;

/** Converts the rows of one table in place. */
export interface RowScale {
  readonly converts: boolean;
  /** Returns false if the flash has the row in a unit that does not convert. */
  toApp(row: Row): boolean;
  toFlash(row: Row): void;
  written(): void;
}

/** Opens the scale of the table that is saved under this name, which is the app's own or a former one. */
export type ScaleOpener = (name: string, isOwn: boolean) => RowScale;

/** Makes this JSON the present value, and returns whether it fits. */
type Taker = (json: Uint8Array) => boolean;

export class KeptTable {
  private readonly saved: SavedBytes;
  private readonly scale: RowScale;
  private copied: SavedBytes | undefined = undefined;
  private isRefused = false;
  /** The loads wait until somebody sets it. */
  private isAwaited = false;

  constructor(
    private readonly name: string,
    private readonly columns: Readonly<Record<string, FieldOptions>>,
    private readonly options: FormerOptions<never, unknown> | undefined,
    private readonly openScale: ScaleOpener,
    private readonly take: Taker,
  ) {
    this.saved = new SavedBytes(name);
    this.scale = openScale(name, true);
    // This also tells the gateway that the app checks its values.
    isOnTrial();
  }

  /**
   * Returns whether the value is the one that somebody has chosen last. `present` gives the JSON that was taken.
   * `isRecord` is false for a list and for a calibration.
   */
  load(present: () => Uint8Array, isRecord: boolean): boolean {
    const { name } = this;
    const wasNamed = this.options?.wasNamed;
    if (wasNamed !== undefined && this.takeOver(wasNamed, present, isRecord)) return true;
    const { bytes } = this.saved;
    const leavesGroup = this.saved.isBesideGroup && wasNamed === undefined;
    // A number or a string under this name has a short entry of its own.
    if (bytes === undefined && !leavesGroup && !findSetting(name, false))
      return this.isRefused && this.giveUp();
    const copy = hasCopy(name) ? this.copy().bytes : undefined;
    if (
      bytes !== undefined &&
      !this.hasLostColumn(bytes, copy) &&
      this.takeSaved(bytes, this.scale, false, this.take)
    )
      return true;
    refuseSaved(name, bytes === undefined ? 1 : digestOf(bytes, bytes.length));
    if (copy === undefined) return this.giveUp();
    this.takeSaved(copy, this.scale, false, this.take);
    this.save(present());
    return false;
  }

  /** With `mayGiveUp`, a table that cannot be saved now is not tried again, and the result is a negative status. */
  save(json: Uint8Array, mayGiveUp = false): number {
    const { name, saved, scale } = this;
    if (needsCopy(name)) {
      this.copy().save(saved.bytes ?? new Uint8Array(0));
      noteCopy(name);
    }
    const table = scale.converts ? decodeTable(json) : undefined;
    for (const row of rowsOf(table)) scale.toFlash(row);
    const bytes = table === undefined ? json : encodeTable(table);
    const status = mayGiveUp ? saved.attempt(bytes) : 0;
    if (!mayGiveUp) saved.save(bytes);
    if (status < 0 || !saved.isInFlash) return status;
    noteCopy(name);
    scale.written();
    if (this.isAwaited) countUnfit(-1);
    this.isAwaited = false;
    return 0;
  }

  /** Returns false, because the table has its default. */
  private giveUp(): boolean {
    this.isAwaited = waitForValue();
    return false;
  }

  private takeOver(wasNamed: string, present: () => Uint8Array, isRecord: boolean): boolean {
    const isRenamed = wasNamed !== this.name;
    const table = isRenamed ? new SavedBytes(wasNamed).bytes : undefined;
    const fields = table === undefined && isRecord ? this.formerFields(wasNamed) : undefined;
    const json = table ?? fields;
    const isFound =
      json !== undefined || findAnywhere(wasNamed, isRenamed) || (isRenamed && findTotal(wasNamed));
    if (!isFound) return false;
    const digest = json === undefined ? digestOfPlain() : digestOf(json, json.length);
    if (!isNotTakenOver(this.name, digest)) return false;
    const bytes = json ?? foundAsJson(wasNamed);
    const scale =
      fields === undefined
        ? this.openScale(wasNamed, false)
        : new ColumnScales((key) => settingNameOf(wasNamed, key), this.columns, false, true);
    // A field that nobody has saved keeps its initial value.
    const take = fields === undefined ? this.take : (row: Uint8Array) => this.take(merged(present(), row));
    if (bytes === undefined || !this.takeSaved(bytes, scale, true, take)) {
      refuseSaved(this.name, digest);
      this.isRefused = true;
      return false;
    }
    this.save(present());
    if (this.saved.isInFlash) noteTakenOver(this.name, digest);
    return true;
  }

  /**
   * Returns the JSON of the settings that users have seen as "dayFrom" and "dayTo". Each was saved in the group "day",
   * or by itself. It is undefined if the record can use none of them.
   */
  private formerFields(group: string): Uint8Array | undefined {
    const row = fieldsOf(group);
    for (const key in this.columns)
      if (row[key] === undefined && findSetting(settingNameOf(group, key), false))
        row[key] = foundValue(0, true);
    for (const key in row)
      if (this.columns[key] !== undefined || this.options?.migrate !== undefined) return encodeTable(row);
    return undefined;
  }

  private takeSaved(bytes: Uint8Array, scale: RowScale, isFormer: boolean, take: Taker): boolean {
    const migrate = this.options?.migrate;
    const table = decodeTable(bytes);
    const rows = rowsOf(table);
    let isClear = true;
    for (const row of rows) if (!scale.toApp(row)) isClear = false;
    const json = scale.converts ? encodeTable(table) : bytes;
    if (migrate === undefined || table === undefined) return isClear && take(json);
    // A column that is no longer declared may have been renamed.
    const needsMigration = isFormer || rows.some((row) => this.hasUnknownColumn(row));
    if (!isClear && !isFormer) return false;
    if (!needsMigration && take(json)) return true;
    const migrated = migrate(table as never);
    return migrated !== undefined && take(encodeTable(migrated));
  }

  private hasUnknownColumn(row: Row): boolean {
    for (const key in row) if (this.columns[key] === undefined) return true;
    return false;
  }

  /** A release without one of these columns has saved the table, so a default would replace what people had entered. */
  private hasLostColumn(bytes: Uint8Array, copy: Uint8Array | undefined): boolean {
    if (copy === undefined) return false;
    const [now, before] = [rowsOf(decodeTable(bytes)), rowsOf(decodeTable(copy))];
    for (const key in this.columns) {
      const isEntered = (row: Row): boolean =>
        row[key] !== undefined && row[key] !== this.columns[key].default;
      if (now.length > 0 && now.every((row) => row[key] === undefined) && before.some(isEntered)) return true;
    }
    return false;
  }

  /** The copy's name has a digest, because the table's own may be as long as a name can be. */
  private copy(): SavedBytes {
    const name = new TextEncoder().encode(this.name);
    this.copied ??= new SavedBytes(`${digestOf(name, name.length)}~`);
    return this.copied;
  }
}

/** Converts each column that has a unit. `noteOf` gives the name under which the flash has that unit. */
export class ColumnScales implements RowScale {
  converts = false;
  private readonly keys: string[] = [];
  private readonly scales: Scale[] = [];
  /** These columns have lost their unit, although the flash has them in another one than people have seen. */
  private readonly unclear: string[] = [];

  constructor(
    noteOf: (key: string) => string,
    columns: Readonly<Record<string, FieldOptions>>,
    isOwn: boolean,
    takesWasUnit: boolean,
  ) {
    for (const key in columns) {
      const { unit, wasUnit, min = 0, default: usual = min } = columns[key];
      if (isOwn && wasUnit !== undefined) {
        announceText(COLUMN, key);
        announceText(WAS_UNIT, wasUnit);
      }
      if (unit === undefined) {
        if (isOnTrial() && wasConverted(noteOf(key))) this.unclear.push(key);
        continue;
      }
      const scale = new Scale(noteOf(key), unit, +usual).open(isOwn, takesWasUnit ? wasUnit : undefined);
      this.converts ||= scale.converts;
      this.keys.push(key);
      this.scales.push(scale);
    }
  }

  toApp(row: Row): boolean {
    let isClear = !this.unclear.some((key) => row[key] !== undefined);
    for (let at = 0; at < this.keys.length; at += 1) {
      const value = row[this.keys[at]];
      if (typeof value !== "number") continue;
      row[this.keys[at]] = this.scales[at].setting(value);
      if (this.scales[at].isForeign) isClear = false;
    }
    return isClear;
  }

  toFlash(row: Row): void {
    for (let at = 0; at < this.keys.length; at += 1) {
      const value = row[this.keys[at]];
      if (typeof value === "number") row[this.keys[at]] = this.scales[at].toFlash(value);
    }
  }

  written(): void {
    for (const scale of this.scales) scale.written();
  }
}

export function encodeTable(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

/** An exception would restart the app, and the gateway would then send the same bytes again. */
export function decodeTable(json: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(json));
  } catch {
    return undefined;
  }
}

/**
 * Returns the single value that was found last, for `migrate`. A table has no unit to which it could be converted, so a
 * number is undefined if people have seen it in another unit than the flash's.
 */
function foundAsJson(name: string): Uint8Array | undefined {
  const value = foundValue(0, true);
  return value === undefined || wasConverted(name) ? undefined : encodeTable(value);
}

/** `toUpperCase()` would add Unicode's tables to the app. */
function settingNameOf(group: string, key: string): string {
  const first = key.charCodeAt(0);
  return group + (first >= 0x61 && first <= 0x7a ? String.fromCharCode(first - 0x20) + key.slice(1) : key);
}

function merged(initial: Uint8Array, changes: Uint8Array): Uint8Array {
  const record = decodeTable(initial) as Row;
  for (const row of rowsOf(decodeTable(changes))) for (const key in row) record[key] = row[key];
  return encodeTable(record);
}

function rowsOf(table: unknown): Row[] {
  const rows: unknown[] = Array.isArray(table) ? table : [table];
  return rows.filter((row) => typeof row === "object" && row !== null) as Row[];
}
