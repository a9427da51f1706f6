/**
 * Writes one saved value to flash, and shares the flash's writes between all saved values.
 *
 * The system allows a burst of 128 KB, and then a byte every 262 ms (firmware/system/flash/wear.ts). A value that
 * changes every second would use all of that, and the others could not be saved. So only the first half of the burst is
 * free for all. Beyond it, each value has an equal share of the rest, and of the rate.
 */
import * as sdk from "tardigrade/firmware";

const RETRY_MS = 60_000;
const BYTE_US = 262_144;
const HALF_BURST_BYTES = 60_000;
/** An entry also has a head and a key. */
const ENTRY_BYTES = 41;

export interface Source {
  /** Writes the value. Returns how many bytes it has, or a negative error code. */
  store(name: string): number;
}

let newest: FlashWriter | undefined;
let count = 0;
let isRetrySet = false;
/** The uptime, in the time of one byte, until which all writers together have spent the budget. */
let spentUntil = 0;

/** If the value cannot be written now, the writer reports the error once, and tries again every minute. */
export class FlashWriter {
  private readonly older: FlashWriter | undefined = newest;
  hasFailed = false;
  private shareUntil = 0;

  constructor(
    private readonly name: string,
    private readonly source: Source,
  ) {
    newest = this;
    count = (count + 1) | 0;
  }

  write(): void {
    const status = this.storeWithinShare();
    if (status < 0 && !this.hasFailed) sdk.reportError(-status, this.name);
    this.hasFailed = status < 0;
    if (status < 0 && !isRetrySet) isRetrySet = sdk.after(RETRY_MS, () => FlashWriter.retryAll()) > 0;
  }

  /** Writes a value that is given up if that fails, so nothing is reported or tried again. Returns a status. */
  attempt(): number {
    const status = this.storeWithinShare();
    if (status >= 0) this.hasFailed = false;
    return status;
  }

  /** Each `| 0` keeps a number a plain integer, which takes the least flash. */
  private storeWithinShare(): number {
    const now = (sdk.now() / BYTE_US) | 0;
    const isScarce = ((spentUntil - now) | 0) > HALF_BURST_BYTES;
    if (isScarce && ((this.shareUntil - now) | 0) > HALF_BURST_BYTES) return -sdk.STORAGE_WEAR | 0;
    const bytes = this.source.store(this.name);
    if (bytes < 0) return bytes;
    const cost = (bytes + ENTRY_BYTES) | 0;
    spentUntil = (Math.max(spentUntil, now) + cost) | 0;
    if (isScarce) this.shareUntil = (Math.max(this.shareUntil, now) + Math.imul(cost, count)) | 0;
    return bytes;
  }

  private static retryAll(): void {
    isRetrySet = false;
    for (let one = newest; one !== undefined; one = one.older) if (one.hasFailed) one.write();
  }
}
