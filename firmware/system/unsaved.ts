/**
 * An app saves its totals only at intervals, to spare the flash. It tells the system where it has their latest values, and the
 * system saves those before every planned stop: an update, a rollback, a restart by command and a power-down. No code of the app
 * runs then, so it can neither fail nor put the stop off.
 */
import { buildSpare } from "./build";
import { value_write } from "./flash/values";
import { hasBacklog, hasValues } from "./flash-area";
import { hal_app_read, hal_has_app_data } from "./hal";
import { IS_COMPACT } from "./sizes";
import { stateChangesFlush } from "./state-changes";
import { storageCount, storageRead, storageWrite } from "./storage";
import { takesUpdates } from "./update-record";

/** Where the app has the latest value of each stored number, with its bits inverted (sdk/storage.ts), or 0. */
let numbers: usize = 0;
/** Where it has the four arguments of a value_write(), or 0. */
let entry: usize = 0;

/** The small and the compact base have room for this only if they take updates. */
export function savesAtStop(): bool {
  return takesUpdates() || (!IS_COMPACT && hal_has_app_data() != 0);
}

export function unsavedClear(): void {
  if (savesAtStop()) numbers = 0;
  if (hasValues()) entry = 0;
}

export function unsavedNumbersAt(app: usize): i32 {
  numbers = app;
  return 0;
}

export function unsavedEntryAt(app: usize): i32 {
  entry = app;
  return 0;
}

/** Saves all that waits for its interval, because the app is about to be stopped on purpose. */
export function unsavedSave(): void {
  if (!savesAtStop()) return;
  const copy = (buildSpare() + 7) & ~7;
  for (let index: u32 = 0; numbers != 0 && index < storageCount(); index += 1) {
    if (hal_app_read(numbers + 8 * index, copy, 8) != 0 || load<u64>(copy) == 0) continue;
    const value = reinterpret<f64>(~load<u64>(copy));
    if (value != storageRead(index, NaN)) storageWrite(index, value, true);
  }
  if (hasValues() && entry != 0 && hal_app_read(entry, copy, 16) == 0)
    value_write(load<u32>(copy), load<u32>(copy, 4), load<u32>(copy, 8), load<u32>(copy, 12));
  if (hasBacklog()) stateChangesFlush();
  unsavedClear();
}
