/** Says why a board could not save a setting, and what to do. An app sends only the error code, which takes less of its flash. */
import type { Value } from "./messages.generated.ts";
import { ERRORS } from "./table.ts";

/** This cause passes, so the gateway sends the value again. */
export const SAVED_TOO_OFTEN =
  "The setting cannot be saved now, because the board has written to its flash so often that it would wear out. " +
  "Change its settings less often.";

const REASONS: ReadonlyMap<Value | undefined, string> = new Map([
  [
    ERRORS.NOT_SUPPORTED.number,
    "The setting cannot be saved, because the board has no flash for settings. In a C program, give the journal " +
      "at least four sectors and 16 KB. If the value need not outlast a restart, declare it with state() and isSettable.",
  ],
  [
    ERRORS.STORAGE_FULL.number,
    "The setting cannot be saved, because the board's flash for settings is full. Let the app save fewer or shorter " +
      "values. A C program has eight times the room with 80 KB of flash for data.",
  ],
  [ERRORS.STORAGE_WEAR.number, SAVED_TOO_OFTEN],
  [
    ERRORS.JOURNAL_FAILED.number,
    "The setting cannot be saved, because the board's flash does not keep what is written. Check its power supply " +
      "and write protection, and replace the board if its flash is worn out.",
  ],
]);

/** Returns undefined for an error code that has no words here. */
export function unsavedReason(code: Value | undefined): string | undefined {
  return REASONS.get(code);
}
