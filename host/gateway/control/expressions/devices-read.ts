/**
 * Finds the devices that expressions read, because whoever may not see one must not get words made from them.
 */
import type { Expression } from "./expression.ts";
import type { Sources } from "./sources.ts";
import { TRIGGER_DEVICE } from "./translation.ts";

/** `own` is the device whose values the bare names are. A trigger's device is for the caller to add. */
export function devicesReadBy(sources: Sources, expressions: readonly Expression[], own: string): string[] {
  return expressions
    .flatMap(({ inputs }) => inputs)
    .flatMap(({ tag, relation, device = own }) => {
      if (tag) return sources.membersOf(tag, relation, own);
      return device === TRIGGER_DEVICE ? [] : device;
    });
}
