/** The browser's clock: the one place of the page that reads it. */

/** What the gateway's clock is ahead of the browser's, as far as it matters. */
let aheadMs = 0;
/** A simulated gateway's clock gains this many milliseconds in each real one. */
let gain = { rate: 0, sinceMs: 0 };
let isSimulated = false;
/** Answers tell whole seconds, and take some time. */
const ALIKE_MS = 3000;

/** Time of the gateway's clock, by which the page shows all times. */
export const nowMs = (): number =>
  Date.now() + aheadMs + Math.round(gain.rate * (monotonicMs() - gain.sinceMs));

export const isClockSimulated = (): boolean => isSimulated;

export const monotonicMs = (): number => performance.now();

/** Each answer says when it was given (RFC 9110, 6.6.1). */
export function syncClock(headers: Headers): void {
  isSimulated = headers.has("tardigrade-clock-speed");
  const date = headers.get("date");
  gain = { rate: (Number(headers.get("tardigrade-clock-speed")) || 1) - 1, sinceMs: monotonicMs() };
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
