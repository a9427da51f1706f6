/** The core keeps the periods and delays of policies in 32 bits of microseconds. */
import { announce, USES_DURATION_MS } from "./announce";
import { announceForgottenPolicy, RETAINS } from "./retained";

const DURATION_MS_MAX: u32 = 4_294_967;

/** Converts to microseconds, and limits the result to 71 minutes. The build refuses a longer duration. */
export function durationUs(ms: u32): u32 {
  announce(USES_DURATION_MS, ms);
  if (RETAINS) announceForgottenPolicy();
  return min(ms, DURATION_MS_MAX) * 1000;
}
