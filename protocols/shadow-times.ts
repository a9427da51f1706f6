/**
 * The fields `timers` and `changes` of a shadow. The board's side is firmware/system/shadow.ts. Both fields
 * are lists of little-endian items. An item begins with the index of an entry of the same message.
 *
 * ```
 *   timer    u8 index    u32 milliseconds from now    f64 the value after that time; a boolean is 0 or 1
 *   change   u8 index    u40 the board's uptime in milliseconds, which lasts for 34 years
 * ```
 *
 * If a timer's index has its highest bit set, a change of the value at the board cancels the timer.
 *
 * In a report, a change says when the app changed the value. In a desired shadow, it says that the board must
 * skip the entry if the app has changed the value after that time.
 */
import type { Shadow } from "./messages.generated.ts";

const TIMER_BYTES = 13;
const CHANGE_BYTES = 6;
const YIELDS = 0x80;
const TIMER_MS_MAX = 2 ** 32 - 1;

export interface ShadowTimer {
  /** The position of the entry in the message. */
  readonly index: number;
  /** It is rounded up, and clamped to between 0 and 49.7 days. */
  readonly inMs: number;
  readonly value: number | boolean;
  /** A change at the board cancels it. */
  readonly yields?: boolean;
}

export interface ShadowChange {
  /** The position of the entry in the message. */
  readonly index: number;
  readonly uptimeMs: number;
}

/** Returns the field `timers`. Firmware before protocol 1.18 ignores it. */
export function encodeTimers(timers: readonly ShadowTimer[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(timers.length * TIMER_BYTES));
  for (const [position, { index, inMs, value, yields }] of timers.entries()) {
    const at = position * TIMER_BYTES;
    view.setUint8(at, yields ? index | YIELDS : index);
    view.setUint32(at + 1, Math.min(Math.max(Math.ceil(inMs), 0), TIMER_MS_MAX), true);
    view.setFloat64(at + 5, Number(value), true);
  }
  return new Uint8Array(view.buffer);
}

/** Returns the field `changes` of a desired shadow. Firmware before protocol 1.18 ignores it. */
export function encodeChanges(changes: readonly ShadowChange[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(changes.length * CHANGE_BYTES));
  for (const [position, { index, uptimeMs }] of changes.entries()) {
    const at = position * CHANGE_BYTES;
    view.setUint8(at, index);
    view.setUint32(at + 1, uptimeMs % 2 ** 32, true);
    view.setUint8(at + 5, uptimeMs / 2 ** 32);
  }
  return new Uint8Array(view.buffer);
}

/**
 * Returns the board's uptime in milliseconds at which the app last changed each value itself, or undefined if
 * the report does not say. An item that is cut short or names no entry is skipped.
 */
export function changesIn({ entries, changes }: Shadow): ReadonlyMap<string, number> | undefined {
  if (changes === undefined) return undefined;
  const view = new DataView(changes.buffer, changes.byteOffset, changes.length);
  const uptimesMs = new Map<string, number>();
  for (let at = 0; at + CHANGE_BYTES <= changes.length; at += CHANGE_BYTES) {
    const key = entries[view.getUint8(at)]?.key;
    if (key !== undefined) uptimesMs.set(key, view.getUint32(at + 1, true) + view.getUint8(at + 5) * 2 ** 32);
  }
  return uptimesMs;
}
