/** The browser's clock: the one place of the page that reads it. */

/** What the gateway's clock is ahead of the browser's, as far as it matters. */
let aheadMs = 0;
/** Answers tell whole seconds, and take some time. */
const ALIKE_MS = 3000;

/** Time of the gateway's clock, by which the page shows all times. */
export const nowMs = (): number => Date.now() + aheadMs;

export const monotonicMs = (): number => performance.now();

/** Each answer says when it was given (RFC 9110, 6.6.1). */
export function syncClock(date: string | null): void {
  const ms = date === null ? Number.NaN : Date.parse(date) - Date.now();
  if (!Number.isNaN(ms)) aheadMs = Math.abs(ms) < ALIKE_MS ? 0 : ms;
}

/** Calls again and again until disposed. */
export function every(intervalMs: number, call: () => void): () => void {
  const timer = setInterval(call, intervalMs);
  return () => clearInterval(timer);
}

export function after(delayMs: number, call: () => void): () => void {
  const timer = setTimeout(call, delayMs);
  return () => clearTimeout(timer);
}
