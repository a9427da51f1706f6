/**
 * Decides whether a value that a device has reported still counts. Every rule asks here, about the present and the past.
 *
 *   impossible   A reading such as -127 °C says that its sensor has failed.
 *   expired      A reading is older than the rule's limit, or a value is older than its device has announced.
 *   absent       The device was reported as silent. Its last values end when it was lost, and a reading from before
 *                does not count again when the device returns.
 *   lapsed       READING_STALE has reported that the metric stopped, although its device is alive.
 *
 * A device that sleeps as planned, or reconnects quickly, is not reported as silent, and so keeps its values.
 */
import { isImpossible } from "../../../model/impossible-values.ts";
import { isOld } from "../../data/old-values.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { declaredMetricOf } from "../../data/state/metric-meaning.ts";
import { presentMetrics } from "../../data/state/unit-changes.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { SeriesName } from "./series-name.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** A stored reading whose time is at most so much later than that of a heard one may be the same. */
export const ECHO_MS = 100;

/** Returns the unit in which a metric is stored, even before its first reading. */
export function metricUnitOf(row: DeviceRow, name: string): string {
  const unit = row.values[name]?.unit;
  return unit ?? (row.model?.metrics ?? presentMetrics(row)).find((one) => one.name === name)?.unit ?? "";
}

/** Returns the reading, or NaN if it is impossible. NaN stands for a failed reading everywhere. */
export function possibleReading({ row, name }: SeriesName, value: number): number {
  return isImpossible(name, metricUnitOf(row, name), value) ? Number.NaN : value;
}

/** Returns for how long a value counts after its report. A state holds unless its device has announced a limit. */
export function lifetimeOf({ row, subject, name }: SeriesName, maxAgeMs: number): number {
  if (subject === "metric") return Math.min(maxAgeMs, declaredMetricOf(row, name)?.expiresMs ?? NEVER);
  return row.model?.states?.find((one) => one.name === name)?.expiresMs ?? NEVER;
}

/** Returns from when the reading of `sampleMs` no longer counts, because no other has followed it. */
export function lapsedFromMs({ row, subject, name }: SeriesName, sampleMs: number): number {
  const lapse = subject === "metric" ? row.lapses?.[name] : undefined;
  return lapse !== undefined && Math.abs(lapse.lastMs - sampleMs) <= ECHO_MS ? lapse.fromMs : NEVER;
}

/** Returns whether an absence hides, at `timeMs`, a sample of `sampleMs`. The series' next sample is of `nextMs`. */
export function isHiddenByAbsence(
  { row, subject, name }: SeriesName,
  {
    timeMs,
    sampleMs,
    nextMs,
  }: { readonly timeMs: number; readonly sampleMs: number; readonly nextMs: number },
): boolean {
  if (row.absences === undefined || isVariable(row.reported, name)) return false;
  return row.absences.some(({ fromMs, toMs = NEVER, isExcused }) => {
    if (isExcused || fromMs <= sampleMs || timeMs < fromMs) return false;
    // A device that has delivered what it measured meanwhile has only lost its link.
    if (nextMs < NEVER && isOld(toMs - nextMs)) return false;
    return subject === "metric" || timeMs < toMs;
  });
}
