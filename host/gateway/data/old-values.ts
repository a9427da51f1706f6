/**
 * Notes in a device's row which of its present values were already old when they arrived. Such a value
 * switches nothing, on any node and after any restart.
 */

/** A value is old if it arrives later than this after its time. */
export const OLD_MS = { sent: 60_000, fromBacklog: 10_000 };

export function isOld(ageMs: number, isBacklog = false): boolean {
  return ageMs > (isBacklog ? OLD_MS.fromBacklog : OLD_MS.sent);
}

export function noteAge(row: { oldValues?: readonly string[] }, name: string, isOldNow: boolean): void {
  if (isOldNow === (row.oldValues?.includes(name) ?? false)) return;
  const others = row.oldValues?.filter((one) => one !== name) ?? [];
  if (isOldNow || others.length > 0) row.oldValues = isOldNow ? [...others, name].sort() : others;
  else delete row.oldValues;
}
