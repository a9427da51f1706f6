/** The core's exponential backoff without jitter. It keeps no state and draws no random number. */
import { threadCore } from "../thread-core.ts";
import { BACKOFFS, JITTERS } from "./backoff.ts";

/** The longest delay, 49 days. The core is given milliseconds, because microseconds end at 71 minutes. */
const DELAY_MS_MAX = 0xffff_ffff;

/** Returns `first` whole milliseconds at step 0, and twice as many at each further step, up to `most`. */
export function growingDelayMs({ first, most }: { first: number; most: number }, step: number): number {
  const { raw } = threadCore();
  const ms = raw.backoffUs(BACKOFFS.exponential, first, DELAY_MS_MAX, step + 1, JITTERS.none, 0, 0);
  return Math.min(ms >>> 0, most);
}
