/**
 * An app saves its totals only at intervals, to spare the flash. It tells the system where it has their latest values, and the
 * system saves those before every planned stop: an update, a rollback, a restart by command and a power-down. No code of the app
 * runs then, so it can neither fail nor put the stop off. A power-down leaves out the totals that survive it in retained.ts.
 */
import { buildSpare } from "./build";
import { value_write } from "./flash/values";
import { hasBacklog, hasValues } from "./flash-area";
import { hal_app_read } from "./hal";
import { canRetain } from "./memory";
import { retainedEnd, retainedPowerDown } from "./retained";
import { stateChangesFlush } from "./state-changes";
import { storageCount, storageRead, storageWrite } from "./storage";
import { savesAtStop, unsavedClear, unsavedEntry, unsavedNumbers } from "./unsaved";

/** Saves all that waits for its interval. The outputs must be off, because that can take an erase. */
export function saveForStop(): void {
  saveExcept(0);
  if (canRetain()) retainedEnd();
}

/** Works like saveForStop(), but keeps the app's memory. */
export function saveForPowerDown(isAppSound: bool): void {
  saveExcept(retainedPowerDown(isAppSound));
}

/** `retained` has a bit for each number that can wait. */
function saveExcept(retained: u32): void {
  if (!savesAtStop()) return;
  const copy = (buildSpare() + 7) & ~7;
  for (let index: u32 = 0; unsavedNumbers != 0 && index < storageCount(); index += 1) {
    if (hal_app_read(unsavedNumbers + 8 * index, copy, 8) != 0 || load<u64>(copy) == 0) continue;
    const value = reinterpret<f64>(~load<u64>(copy));
    // A number's first write may have to take the place of another, which the app cannot do in its setup().
    if (canRetain() && (retained & (1 << index)) != 0 && !isNaN(storageRead(index, NaN))) continue;
    if (value != storageRead(index, NaN)) storageWrite(index, value, true);
  }
  if (hasValues() && unsavedEntry != 0 && hal_app_read(unsavedEntry, copy, 16) == 0)
    value_write(load<u32>(copy), load<u32>(copy, 4), load<u32>(copy, 8), load<u32>(copy, 12));
  if (hasBacklog()) stateChangesFlush();
  unsavedClear();
}
