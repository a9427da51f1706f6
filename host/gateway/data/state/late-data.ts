/**
 * Remembers in a device's row that old readings or events were stored lately. After a crash or a failover,
 * this tells the alert rules how far back they must look again.
 */

/** Data that is this much older than its record is late. */
export const LATE_MS = 300_000;
/** Data that is only this much older may still have missed the results that were computed from it. */
const LAGGED_MS = 2000;
/** Late data is summed up for periods of this length, and the newest two are kept. */
export const LATE_PERIOD_MS = 900_000;

export interface LateData {
  /** The time of the oldest reading or event. */
  readonly fromMs: number;
  /** When the last of them was stored. */
  readonly storedMs: number;
}

/** The result does not depend on the order of the records, so every node has the same. */
export function noteLateData(
  row: { late?: readonly LateData[]; laggedMs?: number },
  fromMs: number,
  storedMs: number,
): void {
  if (storedMs - fromMs >= LAGGED_MS) row.laggedMs = Math.max(row.laggedMs ?? 0, Math.floor(storedMs));
  if (storedMs - fromMs < LATE_MS) return;
  const { late = [] } = row;
  const period = Math.floor(storedMs / LATE_PERIOD_MS);
  const same = late.find((one) => Math.floor(one.storedMs / LATE_PERIOD_MS) === period) ?? {
    fromMs,
    storedMs,
  };
  const merged = { fromMs: Math.min(fromMs, same.fromMs), storedMs: Math.max(storedMs, same.storedMs) };
  row.late = [...late.filter((one) => one !== same), merged]
    .sort((a, b) => a.storedMs - b.storedMs)
    .slice(-2);
}
