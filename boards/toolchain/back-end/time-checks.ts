/**
 * How an app in a component spends its time budget (firmware/component/budget.c). It counts *steps* down, and asks the
 * host when none are left. The host looks at its clock, and grants further steps or ends the callback.
 *
 * A step is a round of a loop, or a call of a function that can recurse, because nothing else can last. A loop without
 * calls is quick, so it counts its rounds in a register and makes one step of many. A call that may wait uses up all steps.
 *
 * time-steps.ts does this for an image, and ../to-c/time-steps.ts for the linked app.
 */

import { isOwn, type SourceFrame } from "../wasm/source-map.ts";
import type { Node } from "./decode.ts";

export const ROUNDS_A_STEP = 64;

/** These calls of the system reach no bus, no flash and no function of the program. */
const QUICK_IMPORT =
  /^(?:\w+_us|wall_ms|random|every|alarm|metric|reading|send_batch|event|log|error|pin_\w+|shadow_\w+|command\w*|stored_(?:declare|read)|update_\w+)$/;

/** Returns the first of these instructions that the app's author has written. The one that opens a loop has no line. */
export function firstOwn(
  nodes: readonly Node[],
  locate: (at: number) => readonly SourceFrame[],
): Node | undefined {
  return nodes.find(({ at }) => {
    const place = locate(at)[0]?.place;
    return place !== undefined && isOwn(place.file);
  });
}

export function mayWait(importName: string): boolean {
  return !QUICK_IMPORT.test(importName);
}
