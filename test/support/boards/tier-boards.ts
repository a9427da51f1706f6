import { byTier } from "../tier.ts";

/** The boards of a suite whose subject is not machine code. Only the hunt repeats it on the emulated Pico. */
export const BOARDS_BY_TIER: readonly ("virtual" | "pico")[] = byTier({
  short: ["virtual"],
  hunt: ["virtual", "pico"],
});
