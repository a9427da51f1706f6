/**
 * Keeps a state in the board's key-value storage. Later versions must read these entries:
 *
 *   key    "setting:" and the name
 *   value  "b" and a byte 0 or 1, or "n" and a little-endian double, or "s" and UTF-8
 */
import * as sdk from "tardigrade/firmware";
import { bitsOfFloat, floatFromBits } from "../library/primitives";

export type Plain = boolean | number | string;

const BOOLEAN = 0x62;
const NUMBER = 0x6e;
const STRING = 0x73;
const RETRY_MS = 60_000;

const storage = new sdk.Storage();
const key = new sdk.Text(32);
const entry = new sdk.Text(49);
let newest: SavedValue | undefined;
let isRetrySet = false;

export class SavedValue {
  private readonly older: SavedValue | undefined = newest;
  /** The value that the flash has refused. */
  private unsaved: Plain | undefined = undefined;

  constructor(private readonly name: string) {
    newest = this;
  }

  /** Returns undefined unless the entry has the type of `initial`, which an update may have changed. */
  load(initial: Plain): Plain | undefined {
    const length = storage.getText(this.fillKey(), entry);
    const type = entry.at(0);
    if (typeof initial === "boolean") return type === BOOLEAN ? entry.at(1) === 1 : undefined;
    if (typeof initial === "string") return type === STRING ? entry.toString().slice(1) : undefined;
    return type === NUMBER && length === 9 ? floatFromBits(wordAt(5), wordAt(1), 8) : undefined;
  }

  /** If the flash refuses the value, this reports the error once, and tries again every minute. */
  save(value: Plain): void {
    encode(value);
    const status = storage.setText(this.fillKey(), entry);
    if (status < 0 && this.unsaved === undefined) sdk.reportError(-status, this.name);
    this.unsaved = status < 0 ? value : undefined;
    if (status < 0 && !isRetrySet) isRetrySet = sdk.after(RETRY_MS, () => SavedValue.retryAll()) > 0;
  }

  private static retryAll(): void {
    isRetrySet = false;
    for (let one = newest; one !== undefined; one = one.older) {
      const { unsaved } = one;
      if (unsaved !== undefined) one.save(unsaved);
    }
  }

  private fillKey(): sdk.Text {
    return key.clear().text("setting:").text(this.name);
  }
}

function encode(value: Plain): void {
  entry.clear();
  if (typeof value === "boolean") entry.text(value ? "b\x01" : "b\x00");
  else if (typeof value === "string") entry.text("s").text(value);
  else {
    entry.text("n").length = 9;
    for (let at = 0; at < 8; at += 1) entry.bytes[1 + at] = bitsOfFloat(value, 8, at >= 4) >>> (8 * (at & 3));
  }
}

function wordAt(start: number): number {
  let word = 0;
  for (let at = 0; at < 4; at += 1) word |= entry.at(start + at) << (8 * at);
  return word;
}
