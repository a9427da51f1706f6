/**
 * `this.line += String.fromCharCode(byte)` is how a driver collects text, and would copy the string for each
 * byte. The string may grow in place instead, as long as nothing else has seen it.
 *
 * The runtime remembers the one string that the latest such append has created (`growingText` in
 * firmware/typescript-runtime/memory.ts). It is stored only in the variable or field that was appended to. Every read of
 * that slot makes the runtime forget it, so the next append copies it. A read of only its length does not.
 */
import ts from "typescript";
import type { Body } from "../../infer/body.ts";
import type { Slot } from "../../infer/slot.ts";

const GROWS = "grows";

export function letGrow(body: Body, slot: Slot): void {
  const { world } = body;
  world.declarations.set("HAS_GROWING_TEXT", "@global @lazy @inline const HAS_GROWING_TEXT: bool = true;");
  body.set(world.growsText);
  body.set(world.flag(slot, GROWS));
}

/** Every read of a slot must call this, except that of an append. */
export function noteRead(body: Body, slot: Slot): void {
  const { world, node } = body;
  if (!slot.type.hasComputedText || !body.isSet(world.growsText)) return;
  const { parent } = node;
  const isLength = parent && ts.isPropertyAccessExpression(parent) && parent.name.text === "length";
  if (!isLength && body.isSet(world.flag(slot, GROWS))) body.emit("$.setGrowingText(0);");
}
