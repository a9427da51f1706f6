/** Loads a list or a record by the rule of versions.ts, and converts its columns for the flash. */
import { wasConverted } from "../library/primitives";
import { digestOf } from "./app-data.ts";
import type { FieldOptions } from "./fields.ts";
import { SavedBytes } from "./saved-bytes.ts";
import { digestOfPlain, findAnywhere, findSetting, findTotal, foundValue } from "./saved-value.ts";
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

export class KeptTable {
  private readonly saved: SavedBytes;
  private readonly scale: RowScale;
  private copied: SavedBytes | undefined = undefined;

  /** `take` makes this JSON the present value, and returns whether it fits. */
  constructor(
    private readonly name: string,
    private readonly columns: Readonly<Record<string, FieldOptions>>,
    private readonly options: FormerOptions<never, unknown> | undefined,
    private readonly openScale: ScaleOpener,
    private readonly take: (json: Uint8Array) => boolean,
  ) {
    this.saved = new SavedBytes(name);
    this.scale = openScale(name, true);
    // This also tells the gateway that the app checks its values.
    isOnTrial();
  }

  /** Returns whether the value is the one that somebody has chosen last. `present` gives the JSON that was taken. */
  load(present: () => Uint8Array): boolean {
    const { name } = this;
    const wasNamed = this.options?.wasNamed;
    if (wasNamed !== undefined && this.takeOver(wasNamed, present)) return true;
    const { bytes } = this.saved;
    // A number or a string under this name has a short entry of its own.
    if (bytes === undefined && !findSetting(name, false)) return false;
    const copy = hasCopy(name) ? this.copy().bytes : undefined;
    if (bytes !== undefined && !this.hasLostColumn(bytes, copy) && this.takeSaved(bytes, this.scale, false))
      return true;
    refuseSaved(name, bytes === undefined ? 1 : digestOf(bytes, bytes.length));
    if (copy === undefined) return false;
    this.takeSaved(copy, this.scale, false);
    this.save(present());
    return false;
  }

  save(json: Uint8Array): void {
    const { name, saved, scale } = this;
    if (needsCopy(name)) {
      this.copy().save(saved.bytes ?? new Uint8Array(0));
      noteCopy(name);
    }
    const table = scale.converts ? decodeTable(json) : undefined;
    for (const row of rowsOf(table)) scale.toFlash(row);
    saved.save(table === undefined ? json : encodeTable(table));
    if (!saved.isInFlash) return;
    noteCopy(name);
    scale.written();
  }

  private takeOver(wasNamed: string, present: () => Uint8Array): boolean {
    const isRenamed = wasNamed !== this.name;
    const table = isRenamed ? new SavedBytes(wasNamed).bytes : undefined;
    const isFound =
      table !== undefined ||
      findAnywhere(wasNamed, isRenamed, undefined) ||
      (isRenamed && findTotal(wasNamed));
    if (!isFound) return false;
    const digest = table === undefined ? digestOfPlain() : digestOf(table, table.length);
    if (!isNotTakenOver(this.name, digest)) return false;
    const bytes = table ?? foundAsJson(wasNamed);
    if (bytes === undefined || !this.takeSaved(bytes, this.openScale(wasNamed, false), true)) {
      refuseSaved(this.name, digest);
      return false;
    }
    this.save(present());
    if (this.saved.isInFlash) noteTakenOver(this.name, digest);
    return true;
  }

  private takeSaved(bytes: Uint8Array, scale: RowScale, isFormer: boolean): boolean {
    const migrate = this.options?.migrate;
    const table = decodeTable(bytes);
    const rows = rowsOf(table);
    let isClear = true;
    for (const row of rows) if (!scale.toApp(row)) isClear = false;
    const json = scale.converts ? encodeTable(table) : bytes;
    if (migrate === undefined || table === undefined) return isClear && this.take(json);
    // A column that is no longer declared may have been renamed.
    const needsMigration = isFormer || rows.some((row) => this.hasUnknownColumn(row));
    if (!isClear && !isFormer) return false;
    if (!needsMigration && this.take(json)) return true;
    const migrated = migrate(table as never);
    return migrated !== undefined && this.take(encodeTable(migrated));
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

/** Converts each column that has a unit. Its note has the name "TABLE.COLUMN". */
export class ColumnScales implements RowScale {
  converts = false;
  private readonly keys: string[] = [];
  private readonly scales: Scale[] = [];
  /** These columns have lost their unit, although the flash has them in another one than people have seen. */
  private readonly unclear: string[] = [];

  constructor(
    name: string,
    columns: Readonly<Record<string, FieldOptions>>,
    isOwn: boolean,
    takesWasUnit: boolean,
  ) {
    for (const key in columns) {
      const { unit, wasUnit } = columns[key];
      if (isOwn && wasUnit !== undefined) {
        announceText(COLUMN, key);
        announceText(WAS_UNIT, wasUnit);
      }
      if (unit === undefined) {
        if (isOnTrial() && wasConverted(`${name}.${key}`)) this.unclear.push(key);
        continue;
      }
      const scale = new Scale(`${name}.${key}`, unit).open(isOwn, takesWasUnit ? wasUnit : undefined);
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
      row[this.keys[at]] = this.scales[at].toApp(value);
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

function rowsOf(table: unknown): Row[] {
  const rows: unknown[] = Array.isArray(table) ? table : [table];
  return rows.filter((row) => typeof row === "object" && row !== null) as Row[];
}
