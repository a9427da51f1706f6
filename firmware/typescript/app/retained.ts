/** Memory that survives a power-down. */
import { announce, powersDown, retainObject } from "../library/primitives";

/** These are the kinds of sdk/retained.ts. The app's own memory has the kind 0. */
export const FILTER = 2;
export const POLICY = 3;
export const SEND_RULE = 5;
export const TIMED_POLICY = 6;
/** These cannot survive. */
export const RECENT_ATTEMPTS = 7;
export const LAST_GOOD = 8;
export const PID = 9;
/** As in sdk/announce.ts. */
const USES_RETAINED = 24;

/** A property that can be a number or a boolean must not also be a string or an object. */
export type Unmixed<T> = {
  [Key in keyof T]: unknown extends T[Key]
    ? never
    : [Extract<T[Key], number | boolean>] extends [never]
      ? unknown
      : number | boolean | null | undefined;
};

/**
 * Declares memory that keeps its values through a power-down, as in a `dutyCycle()`, without a write to flash. Give it a typed
 * array, or an object with numbers and booleans, and use the result in its place. After an exception or a watchdog reset, it has
 * the values of the last power-down. After a power cut or an update, it has the initial ones.
 * @example const memory = retained({ pumpMinutes: 0 });
 */
export function retained<T extends object>(initial: T & Unmixed<T>): T;
/** @setup @specialize */
export function retained<T extends object>(initial: T): T {
  return retainObject(initial, 0, "");
}

/** Lets the build refuse this in an app that powers down. */
export function announceForgotten(kind: number): void {
  if (powersDown()) announce(USES_RETAINED, kind);
}
