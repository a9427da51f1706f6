/** Storage. */
import * as sdk from "tardigrade/firmware";
import { isSmallestForm } from "../library/primitives";

/** It has room for a character more than an entry, so that the system refuses a string that is too long. */
const value = new sdk.Text(516);
const listed = new sdk.Text(32);

/**
 * Strings and bytes in flash. A key has 1 to 32 bytes, a value up to 512, and all entries together up to
 * 24 KB. A failure is reported to the gateway. It needs the capability `storage`.
 */
export class Storage {
  private readonly storage: sdk.Storage;

  /** All objects of this class have the same entries. @setup */
  constructor() {
    this.storage = new sdk.Storage();
  }
  get(key: string): string | undefined {
    return succeeded(this.storage.getText(key, value)) ? value.toString() : undefined;
  }
  getBytes(key: string): Uint8Array | undefined {
    return succeeded(this.storage.getText(key, value)) ? value.bytes.slice(0, value.length) : undefined;
  }
  /** Returns whether the value is in flash. A power cut meanwhile leaves the old value or the new one. */
  set(key: string, content: string | Uint8Array): boolean {
    if (typeof content === "string") return succeeded(this.storage.setText(key, value.clear().text(content)));
    return succeeded(this.storage.setBytes(key, content, content.length));
  }
  has(key: string): boolean {
    return this.storage.has(key);
  }
  /** Returns whether an entry was removed. */
  delete(key: string): boolean {
    return succeeded(this.storage.remove(key));
  }
  /** Gives the keys in the order of their bytes, without those of the settings. */
  *keys(): Generator<string, void, undefined> {
    for (let key = ""; succeeded(this.storage.nextKey(listed.clear().text(key))); ) {
      key = listed.toString();
      if (!key.startsWith("setting:")) yield key;
    }
  }
}

/** A number in flash that changes often, such as a meter's total. */
export interface Stored {
  readonly value: number;
  /** The value in flash. A meter that reports this one never runs backwards after a power cut. */
  readonly saved: number;
  /** Writes at once, or after a burst of ten when `writesADay` allows. A failed write gives false. */
  set(value: number): boolean;
  /**
   * Adds to the value, which is written within one day divided by `writesADay`. NaN and the infinities would erase
   * a total for good, so they change nothing, and are reported as ARGUMENT.
   */
  add(amount: number): void;
}

/**
 * Declares one of up to 16 stored numbers, which can have 10,000 `writesADay` in all. The default is 288. It
 * needs the capability `storage`.
 * @setup
 */
export function stored(name: string, initial: number, writesADay = 288): Stored {
  return new StoredNumber(sdk.stored(name, initial, writesADay));
}

class StoredNumber implements Stored {
  constructor(private readonly number: sdk.Stored) {}
  get value(): number {
    return this.number.value;
  }
  get saved(): number {
    return this.number.saved;
  }
  set(value: number): boolean {
    return succeeded(this.number.set(value));
  }
  add(amount: number): void {
    if (isSmallestForm() || Number.isFinite(amount)) this.number.add(amount);
    else sdk.reportError(sdk.ARGUMENT, "stored", 0, sdk.WARNING);
  }
}

function succeeded(status: number): boolean {
  if (status < 0 && status !== -sdk.KEY_MISSING) sdk.reportError(-status, "storage");
  return status >= 0;
}
