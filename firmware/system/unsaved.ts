/** Where the app has the values that it saves only at intervals. planned-stop.ts saves them. */
import { hasValues } from "./flash-area";
import { hal_has_app_data } from "./hal";
import { IS_COMPACT } from "./sizes";
import { takesUpdates } from "./update-record";

/** The address of the latest value of each stored number, with its bits inverted (sdk/storage.ts), or 0. */
export let unsavedNumbers: usize = 0;
/** The address of the four arguments of a value_write(), or 0. */
export let unsavedEntry: usize = 0;

/** The small and the compact base have room for this only if they take updates. */
export function savesAtStop(): bool {
  return takesUpdates() || (!IS_COMPACT && hal_has_app_data() != 0);
}

export function unsavedClear(): void {
  if (savesAtStop()) unsavedNumbers = 0;
  if (hasValues()) unsavedEntry = 0;
}

export function unsavedNumbersAt(app: usize): i32 {
  unsavedNumbers = app;
  return 0;
}

export function unsavedEntryAt(app: usize): i32 {
  unsavedEntry = app;
  return 0;
}
