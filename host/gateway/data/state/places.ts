/** A device is inside another if its place is that one's id or name, as a hydrometer is inside a tank. */
import type { DeviceRow } from "./device-row.ts";
import { labelOf } from "./summary.ts";

export function isInside(inner: DeviceRow, outer: DeviceRow): boolean {
  const place = inner.place?.toLowerCase();
  if (!place || inner.id === outer.id) return false;
  return place === outer.id || place === labelOf(outer).label?.toLowerCase();
}

/** Returns whether a device had another place at that time. A move that lies in the future has no date. */
export function wasElsewhere({ place = "", memberships }: DeviceRow, timeMs: number, nowMs: number): boolean {
  const past = memberships?.find(({ untilMs }) => untilMs > timeMs && untilMs <= nowMs);
  return (past?.place ?? place) !== place;
}
