/**
 * A setting that is a list or a record. Its JSON is too long for the shadow, so the shadow has only a text that names
 * it, such as "list of 4 (3fa2c1d0)". The gateway decides and delivers that text like any other value.
 *
 *   a desired text arrives ──► the entry is "receiving TEXT" ──► the gateway sends the JSON ──► it is taken or refused
 */
import { lastSlot, setFactBit, useSettings } from "../library/primitives";
import {
  digestOf,
  PACKET_BYTES_MAX,
  Packet,
  refuseValue,
  TABLE,
  TABLE_REQUEST,
  WAITING,
} from "./app-data.ts";
import { noteChange } from "./changes.ts";
import { type FieldOptions, isAllowed, offerFields } from "./fields.ts";
import { ColumnScales, decodeTable, encodeTable, KeptTable, type ScaleOpener } from "./kept-table.ts";
import { CONTENTS_AT, onRequest } from "./requests.ts";
import { refuseUnsaved } from "./saved-value.ts";
import { type Follower, followDesired, type Options, reportRefusal, ShadowEntry } from "./shadow-entry.ts";
import { announceSaved, announceText, type FormerOptions, HAS_CHECK } from "./versions.ts";

const JSON_BYTES_MAX = 1024;
const RECEIVE_MS = 60_000;
const TEXT_BYTES_MAX = 48;

type Columns = Readonly<Record<string, FieldOptions>>;

export class TableSetting implements Follower {
  value: unknown = undefined;
  private readonly entry: ShadowEntry;
  private readonly slot: number;
  private readonly isList: boolean;
  private readonly saved: KeptTable;
  private readonly listeners: ((value: unknown) => void)[] = [];
  private json: Uint8Array = new Uint8Array(0);
  /** The text that names the present value, and the one that the shadow has. */
  private text = "";
  private shown = "";
  /** The desired text whose JSON has not arrived. */
  private wanted: string | undefined = undefined;
  private timer = 0;

  constructor(
    private readonly name: string,
    initial: unknown,
    private readonly columns: Columns,
    label: string | undefined,
    private readonly check: Options["check"],
    former: FormerOptions<never, unknown> | undefined,
    openScale?: ScaleOpener,
  ) {
    useSettings();
    this.entry = new ShadowEntry(name, "", { label }, true);
    this.slot = lastSlot();
    this.isList = Array.isArray(initial);
    const problem = this.take(encodeTable(initial));
    if (problem !== undefined) throw new RangeError(`The initial value is refused. ${problem}`);
    announceSaved(name, former);
    if (check !== undefined) announceText(HAS_CHECK, name);
    if (!offerFields(this.isList ? "L" : "R", name, columns))
      throw new RangeError("The fields do not fit into a message. Shorten their labels or choices.");
    // A saved value that this version refuses stays in flash, where the app finds it after a rollback.
    this.saved = this.load(former, openScale);
    this.show();
    followDesired(this);
    onRequest(TABLE, this.slot, (message, length) => this.receive(message.slice(CONTENTS_AT, length)));
    onRequest(TABLE_REQUEST, this.slot, () => this.send());
  }

  set(value: unknown): boolean {
    const before = this.text;
    const isTaken = this.take(encodeTable(value)) === undefined;
    if (!isTaken) reportRefusal(this.name);
    else if (this.text !== before) {
      this.saved.save(this.json);
      this.changed();
    }
    return isTaken;
  }

  onChange(listener: (value: unknown) => void): void {
    this.listeners.push(listener);
  }

  takeDesired(): void {
    const desired = this.entry.read() as string;
    if (desired === this.shown) return;
    if (desired === this.text) return this.show();
    this.show(desired);
    this.timer = setTimeout(() => this.refuse(desired, "The new value has not arrived."), RECEIVE_MS);
  }

  /** The listeners are called when the JSON has arrived. */
  notify(): void {}

  private load(
    former: FormerOptions<never, unknown> | undefined,
    openScale: ScaleOpener | undefined,
  ): KeptTable {
    const isRenamed = former?.wasNamed !== undefined;
    const open =
      openScale ??
      ((of, isOwn) => new ColumnScales((key) => `${of}.${key}`, this.columns, isOwn, isOwn !== isRenamed));
    const kept = new KeptTable(
      this.name,
      this.columns,
      former,
      open,
      (json) => this.take(json) === undefined,
    );
    if (kept.load(() => this.json, !this.isList && openScale === undefined)) setFactBit(this.slot, true);
    return kept;
  }

  private receive(json: Uint8Array): void {
    const { wanted, value, text, json: before } = this;
    if (wanted === undefined || !wanted.endsWith(nameOfDigest(json))) return;
    const problem = this.take(json);
    if (problem !== undefined) return this.refuse(wanted, problem);
    const status = this.saved.save(json, true);
    if (status >= 0) return this.changed();
    this.value = value;
    this.text = text;
    this.json = before;
    refuseUnsaved(this.name, status, wanted, text);
    this.show();
  }

  private send(): void {
    const packet = new Packet(TABLE, PACKET_BYTES_MAX);
    packet.addByte(this.slot);
    for (const byte of this.json) packet.addByte(byte);
    packet.send();
  }

  private refuse(wanted: string, reason: string): void {
    refuseValue(this.name, reason, wanted, this.text);
    this.show();
  }

  private changed(): void {
    this.show();
    noteChange();
    for (const listener of this.listeners) listener(this.value);
  }

  private show(wanted?: string): void {
    clearTimeout(this.timer);
    this.wanted = wanted;
    this.entry.report(wanted === undefined ? this.text : `receiving ${wanted}`);
    this.shown = this.entry.read() as string;
    setFactBit(WAITING + this.slot, wanted !== undefined);
  }

  /** Makes this JSON the present value. Returns why it is refused, or undefined. */
  private take(json: Uint8Array): string | undefined {
    if (json.length > JSON_BYTES_MAX) return "It has more than 1,024 bytes as JSON.";
    const given = decodeTable(json);
    if (Array.isArray(given) !== this.isList)
      return this.isList ? "It must be a list." : "It must be a record.";
    const rows: Record<string, unknown>[] = [];
    for (const one of Array.isArray(given) ? given : [given]) {
      const row = rowOf(one, this.columns);
      if (typeof row === "string") return row;
      rows.push(row);
    }
    const value = this.isList ? rows : rows[0];
    const verdict = this.check?.(value as never) ?? true;
    if (verdict !== true) return verdict || "The app's check does not accept it.";
    this.value = value;
    this.json = json;
    this.text = `${this.isList ? `list of ${rows.length}` : "record"} ${nameOfDigest(json)}`;
    return undefined;
  }
}

/** Returns the minutes since midnight of a time such as "08:30", or NaN. */
export function minuteOf(time: string): number {
  const digitAt = (at: number): number => {
    const digit = time.charCodeAt(at) - 0x30;
    return digit >= 0 && digit <= (at === 3 ? 5 : 9) ? digit : NaN;
  };
  const minute = 600 * digitAt(0) + 60 * digitAt(1) + 10 * digitAt(3) + digitAt(4);
  return time.length === 5 && time[2] === ":" && minute < 1440 ? minute : NaN;
}

/**
 * Returns the row with its defaults, or says what is wrong with it. An update may have added a column, which then has
 * its default, or removed one, which is left out.
 */
function rowOf(given: unknown, columns: Columns): Record<string, unknown> | string {
  if (typeof given !== "object" || given === null) return "It is not a record.";
  const row: Record<string, unknown> = {};
  for (const key in columns) {
    const column = columns[key];
    const value = (given as Record<string, unknown>)[key] ?? column.default;
    if (value === undefined ? !column.isOptional : !fits(value, column)) return `It has no valid ${key}.`;
    row[key] = value;
  }
  return row;
}

function fits(value: unknown, column: FieldOptions): boolean {
  const { type } = column;
  if (typeof value !== "string") return typeof value === type && isAllowed(value, column);
  if (type === "time") return minuteOf(value) >= 0;
  const isShort = new TextEncoder().encode(value).length <= (column.maxBytes ?? TEXT_BYTES_MAX);
  return type === "string" && isShort && isAllowed(value, column);
}

function nameOfDigest(json: Uint8Array): string {
  return `(${digestOf(json, json.length).toString(16)})`;
}
