/** Storage. */
import * as sdk from "tardigrade/firmware";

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
    for (let key = ""; succeeded(this.storage.nextKey(listed.clear().text(key)));) {
      key = listed.toString();
      if (!key.startsWith("setting:")) yield key;
    }
  }
}

export function succeeded(status: number): boolean {
  if (status < 0 && status !== -sdk.KEY_MISSING) sdk.reportError(-status, "storage");
  return status >= 0;
}
