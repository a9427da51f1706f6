/** Compares the value that a device was sent with the value that it reports. */
import type { Value } from "../../protocols/messages.generated.ts";
import type { Accepted } from "./device-model.ts";

/** A device that keeps a level in percent is off by up to this share of its range. */
const PERCENT = 0.01;
/** Rounding to a whole or half number counts only if it changes the value by less than this share. */
const ROUNDED_SHARE = 0.1;
/** Levels of dimmers and colour temperatures have no wider range. */
const LEVELS_MAX = 1024;

/** A board may keep a number in single precision. */
export function isEqualAnswer(sent: Value | undefined, reported: Value | undefined): boolean {
  return reported === sent || (typeof sent === "number" && reported === Math.fround(sent));
}

/** Returns whether the reported value is the sent one, or what a device with coarser steps makes of it. */
export function isNearAnswer(sent: Value, reported: Value | undefined, accepts: Accepted = {}): boolean {
  if (isEqualAnswer(sent, reported)) return true;
  if (typeof sent === "string" && typeof reported === "string")
    return sent.toLowerCase() === reported.toLowerCase();
  // Zero often means off, and nearly off is not off.
  if (typeof sent !== "number" || typeof reported !== "number" || sent === 0) return false;
  const { min = 0, max = Math.abs(sent), step = 0 } = accepts;
  const difference = Math.abs(reported - sent);
  const grain = [1, 0.5, 0.1].find((one) => Number.isInteger(Number((reported / one).toFixed(6)))) ?? 0;
  if (difference < 0.99 * Math.max(step, Math.min(grain, ROUNDED_SHARE * Math.abs(sent)))) return true;
  return grain === 1 && max - min > 100 && max - min <= LEVELS_MAX && difference <= PERCENT * (max - min);
}

export function isToggle(value: Value): boolean {
  return typeof value === "string" && value.toLowerCase() === "toggle";
}

/**
 * Returns whether a value tells a third-party device to do something, as "toggle", "+" or a brightness step
 * do. No report will equal it, and sending it again could do it again.
 */
export function isAction(state: string, value: Value, reported: Value | undefined): boolean {
  if (reported === undefined) return isToggle(value) || /[-_](step|move)([-_]|$)/.test(state);
  return typeof value === "string" && typeof reported !== "string";
}
