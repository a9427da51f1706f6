/** The options that all policies share, and the check that each policy applies to its own. */
export { checkOptions, type Kinds } from "../../../protocols/options.ts";

/** What every policy can be told, and the seams of the entry points. */
export const COMMON = {
  name: "string",
  meter: "object",
  clock: "object",
  random: "object",
  exactTime: "boolean",
} as const;
