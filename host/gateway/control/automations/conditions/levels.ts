/** What a followed condition or an interlock wants, given its inputs and what it holds now. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Follower, Interlock } from "../../../../model/service/automations.ts";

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

export interface Followed {
  readonly value: Value;
  /** A minimum time keeps the value for so much longer. */
  readonly waitMs?: number;
}

/** `held` has the entry's last value, and for how long the output has had it. */
export function followed(
  entry: Required<Pick<Follower, "value" | "otherwise" | "ifUnknown">> & Follower,
  level: Exclude<Level, "unsure">,
  held: { readonly value: Value | undefined; readonly forMs: number },
): Followed {
  const isOn = held.value === entry.value;
  const value =
    level === "unknown"
      ? entry.ifUnknown
      : level === "on" || (level === "between" && isOn)
        ? entry.value
        : entry.otherwise;
  const waitMs = 1000 * ((isOn ? entry.minOnSeconds : entry.minOffSeconds) ?? 0) - held.forMs;
  return held.value !== undefined && value !== held.value && waitMs > 0
    ? { value: held.value, waitMs }
    : { value };
}
