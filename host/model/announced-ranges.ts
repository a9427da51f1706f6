/** Checks a number against the range that a third-party device has announced, or that the setting `meanings` gives. */
import type { Value } from "../../protocols/messages.generated.ts";
import type { StateModel } from "./device-model.ts";

/**
 * Returns why a value is outside the range, as a sentence, or undefined. A word is never refused, because devices
 * take more words than they announce, such as "warm" for a colour temperature.
 */
export function rangeProblemOf(
  { name, accepts = {} }: Pick<StateModel, "name" | "accepts">,
  value: Value | null | undefined,
): string | undefined {
  const number = typeof value === "string" && value.trim() !== "" ? Number(value) : value;
  if (typeof number !== "number" || Number.isNaN(number)) return undefined;
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = accepts;
  if ((number >= min && number <= max) || isFullBrightness(number, max)) return undefined;
  return `${name} must be ${number < min ? `at least ${min}` : `at most ${max}`}, not ${number}.`;
}

/** Zigbee's brightness ends at 254, but people write 255, and the bridge takes that. */
export function isFullBrightness(value: Value, max: number | undefined): boolean {
  return value === 255 && max === 254;
}
