/** The age of a reading, marked if the reading must not be taken for the present. */
import type { MetricSummary } from "../../model/service/devices.ts";
import { nowMs } from "../clock.ts";
import { ageText, agoText, valueText } from "../format.ts";
import { store } from "../store.ts";

const OLD_MS = 900_000;

interface Props {
  readonly device: string;
  readonly metric: Pick<MetricSummary, "name"> & { readonly timeMs?: number | undefined };
  /** A list shows the age only of old readings. */
  readonly isBrief?: boolean;
}

export function ReadingAge({ device, metric: { name, timeMs }, isBrief = false }: Props) {
  if (timeMs === undefined) return isBrief ? null : <small class="age">no reading yet</small>;
  const ageMs = nowMs() - timeMs;
  if (hasStopped(device, name)) return <small class="age old pill warned">stopped {agoText(ageMs)}</small>;
  if (ageMs > OLD_MS) return <small class="age old pill warned">{ageText(ageMs)} old</small>;
  return isBrief ? null : <small class="age">{agoText(ageMs)}</small>;
}

/** Returns a metric's present value. A sensor that has stopped has none, and only its chart shows the last one. */
export function readingText(
  device: string,
  { name, value, unit }: Pick<MetricSummary, "name" | "unit"> & { readonly value?: number | undefined },
): string {
  return hasStopped(device, name) ? "unavailable" : valueText(value, unit);
}

export function hasStopped(device: string, metric: string): boolean {
  return store.model.alerts.some(
    ({ code, clearedMs, values }) =>
      code === "READING_STALE" &&
      clearedMs === undefined &&
      values?.some((one) => one.device === device && one.metric === metric),
  );
}
