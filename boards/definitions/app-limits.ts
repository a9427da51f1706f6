/** How much an app can declare on a board. firmware/system/sizes.ts has the same numbers. */
import { LIMITS } from "../../protocols/table.ts";
import type { BoardPins } from "./definition.ts";

export const COMPACT_LIMITS = {
  METRICS_MAX: 8,
  DECLARED_ARGS_MAX: 4,
  SHADOW_ENTRIES_MAX: 8,
  SHADOW_TEXTS_MAX: 2,
  STATE_DESCRIPTIONS_BYTES_MAX: 192,
  PINS_MAX: 16,
};

export function appLimitsOf({ isCompact }: BoardPins): typeof COMPACT_LIMITS {
  return isCompact ? COMPACT_LIMITS : LIMITS;
}
