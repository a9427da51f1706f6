/** What a followed condition or an interlock wants, given its inputs and what it holds now. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Interlock } from "../../../../model/service/automations.ts";

/** A condition may be unknown for this long, as after a start, before `ifUnknown` applies. */
export const UNKNOWN_MS = 30_000;

/** "between" lies inside the hysteresis, and "unsure" has not been unknown for long. */
export type Level = "on" | "off" | "between" | "unsure" | "unknown";

/** If both expressions are true, an interlock engages and a followed output goes off. */
export function levelOf(begins: Value | undefined, ends: Value | undefined, isInterlock: boolean): Level {
  if (isInterlock && begins !== false) return begins === true ? "on" : "unknown";
  if (ends === true) return "off";
  if (begins === undefined || ends === undefined) return "unknown";
  return begins ? "on" : "between";
}

export function isEngaged({ ifUnknown = "engage" }: Interlock, level: Level, wasEngaged: boolean): boolean {
  if (level === "unknown" && ifUnknown !== "hold") return ifUnknown === "engage";
  return level === "on" || (level !== "off" && wasEngaged);
}

/** `held` is the entry's last value. */
export function followed(
  { value, otherwise, ifUnknown }: Readonly<Record<"value" | "otherwise" | "ifUnknown", Value>>,
  level: Exclude<Level, "unsure">,
  held: Value | undefined,
): Value {
  if (level === "unknown") return ifUnknown;
  return level === "on" || (level === "between" && held === value) ? value : otherwise;
}
