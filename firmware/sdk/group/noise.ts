/** Judges whether the line garbles so many characters that long frames seldom arrive. No decision that safety rests on uses it. */
import { nowMs } from "./node";

/** A leaky bucket. Each garbled character adds its time, but one collision garbles many, so they count only now and then. */
const GARBLE_MS: u32 = 500;
const COUNT_EVERY_MS: u32 = 100;
const NOISY_MS: u32 = 2000;
const BUCKET_MS: u32 = 6000;

let countAtMs: u64 = 0;
let emptyAtMs: u64 = 0;

export function noteGarbled(): void {
  if (nowMs() < countAtMs) return;
  countAtMs = nowMs() + COUNT_EVERY_MS;
  emptyAtMs = min(max(emptyAtMs, nowMs()) + GARBLE_MS, nowMs() + BUCKET_MS);
}

export function isNoisy(): bool {
  return emptyAtMs > nowMs() + NOISY_MS;
}
