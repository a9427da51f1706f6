/**
 * The budget of writes to the key-value storage. An app may write a burst, and then one byte for each 2^18 microseconds, which
 * is 330 KB a day. Compaction of a full storage multiplies that by about 3, so 64 KB with 100,000 erases last more than ten years.
 *
 * The journal keeps the *debt*, which is what the app has written ahead of that rate, or a board that restarts again and again
 * would get a burst each time. A board learns only from its clock for how long it was off. Until then, that counts as one step.
 */
import { clockWallMs } from "../clock";
import { hal_journal_read, hal_journal_write, hal_now_us } from "../hal";

export const BURST_BYTES: u32 = 131_072;

const BYTE_US_BITS: u64 = 18;
/** The journal follows the debt in such steps. */
const STEP_BYTES: u32 = 4096;
/** The lower half is the debt. The upper half is the wall clock of that moment in the time of one byte, or 0. */
const JOURNAL_DEBT: u32 = 5;

/** The uptime, in the time of one byte, up to which the budget is spent. */
let spentUntil: u32 = 0;
let savedDebt: u32 = 0;
/** The upper half from the last boot, until this one knows the time. */
let savedAt: u32 = 0;

export function wearOpen(): void {
  const saved = hal_journal_read(JOURNAL_DEBT);
  savedDebt = <u32>saved;
  savedAt = <u32>(saved >> 32);
  spentUntil = savedDebt - min(savedDebt, STEP_BYTES);
}

/** Books a write, unless the debt would then exceed `mostBytes`. */
export function wearSpend(bytes: u32, mostBytes: u32): bool {
  const debt = wearUpdate() + bytes;
  if (debt > mostBytes) return false;
  spentUntil = uptime() + debt;
  return true;
}

/** Brings the debt and the journal up to date, and returns the debt. The journal's copy can wait until the board is awake anyway. */
export function wearUpdate(): u32 {
  const now = uptime();
  if (spentUntil <= now && savedDebt <= STEP_BYTES) return 0;
  const wall = <u32>((clockWallMs(hal_now_us()) * 1000) >> BYTE_US_BITS);
  if (savedAt != 0 && wall != 0) {
    spentUntil -= min<u32>(spentUntil, max<i32>(wall - savedAt - now, 0));
    savedAt = 0;
  }
  const debt = max(spentUntil, now) - now;
  if (debt > savedDebt + STEP_BYTES || debt + STEP_BYTES < savedDebt) {
    savedDebt = debt;
    hal_journal_write(JOURNAL_DEBT, ((<u64>wall) << 32) | debt);
  }
  return debt;
}

function uptime(): u32 {
  return <u32>(hal_now_us() >> BYTE_US_BITS);
}
