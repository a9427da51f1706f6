/** Causes that only repeat an alert's summary. Programs get them, and people are spared them. */
import type { AlertView } from "../service/alerts.ts";

export const OBVIOUS_CAUSES = {
  THRESHOLD: "The reading is outside the limits of an alert rule.",
  RATE_OF_CHANGE: "The reading changes faster than a rule allows.",
  STATE: "The device reports a state that an alert rule watches for.",
  EVENT: "The device sent an event that an alert rule watches for.",
  CONDITION: "The values meet a condition that an alert rule watches for.",
  APP_TRAP: "The app has a bug.",
} as const;

/** Returns the alert's cause if it adds something. */
export function shownCause({ cause }: Pick<AlertView, "cause">): string | undefined {
  return Object.values(OBVIOUS_CAUSES).some((one) => one === cause) ? undefined : cause;
}
