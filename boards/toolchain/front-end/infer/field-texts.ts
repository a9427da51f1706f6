/**
 * Decides tests such as `options.type === "string"` when the app is built. A field of an object literal notes each
 * string literal that is stored in it. If no object ever gets that string, the test is false, and the app does not
 * contain the code for options that it never declares.
 */
import type { Body } from "./body.ts";
import { STRING } from "./inferred.ts";
import type { Slot } from "./slot.ts";
import type { Value } from "./values.ts";

const UNKNOWN_TEXT = "has an unknown text";

/** Every store to such a field must call this. */
export function noteText(body: Body, slot: Slot, { type, text }: Value): void {
  if (type.kinds & STRING)
    body.set(body.world.flag(slot, text === undefined ? UNKNOWN_TEXT : `has text ${text}`));
}

export function isNeverText(body: Body, { textSlots }: Value, text: string | undefined): boolean {
  if (text === undefined || textSlots === undefined) return false;
  const names = [UNKNOWN_TEXT, `has text ${text}`];
  return !textSlots.some((slot) => names.some((name) => body.isSet(body.world.flag(slot, name))));
}
