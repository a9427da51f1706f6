/**
 * Keeps a series with the sensor that began it. Tasmota numbers its 1-Wire probes again at each start, so a lost
 * probe moves the others to new places in the message. Only their addresses tell the fridge from the freezer.
 */
import type { MetricModel } from "../../../model/device-model.ts";
import { isSameMetric } from "../../../model/metric-names.ts";
import type { Decoded, DecodedReading } from "./decoder.ts";

/** An entry of the setting `plain.sensors`. */
export interface SensorSetting {
  readonly address: string;
  readonly metric: string;
  readonly device?: string;
}

/**
 * Returns the readings with the fields of their sensors' series, and the series whose sensors the message lacks. Only
 * `settings` gives a series to another sensor. That sensor keeps its own too, so rules on either name go on working.
 */
export function inSeriesOfSensors(
  readings: readonly DecodedReading[],
  metrics: readonly MetricModel[],
  settings: readonly SensorSetting[],
): Required<Pick<Decoded, "readings" | "failed">> {
  const present = new Set(readings.flatMap(({ sensor }) => sensor ?? []));
  const given = settings.filter(({ address }) => present.has(address.toUpperCase()));
  const series = metrics.map(({ name, field = name, sensor }) => ({
    name,
    field,
    sensor: given.findLast(({ metric }) => isSameMetric(metric, name))?.address.toUpperCase() ?? sensor,
  }));
  const failed = series.filter(({ sensor }) => sensor !== undefined && !present.has(sensor));
  const missing = [...new Set(failed.flatMap(({ sensor }) => sensor ?? []))];
  const placed = readings.flatMap((reading) => {
    const { sensor, metric, field = metric, path = field } = reading;
    if (sensor === undefined) return reading;
    const quantity = quantityOf(field);
    const own = series.filter((one) => one.sensor === sensor && quantityOf(one.field) === quantity);
    const atPlace = series.find((one) => one.field === field);
    if (own.length > 0) return own.map((one) => ({ ...reading, field: one.field, metric: one.name, path }));
    const first = missing.length === 0 ? reading : { ...reading, mayReplace: missing };
    // A series from before addresses were stored goes to the sensor that has its place now.
    if (atPlace?.sensor === undefined) return first;
    const chip = /^[^.-]*/.exec(field)?.[0];
    return { ...first, field: `${sensor}.${quantity}`, metric: `${chip}-${sensor}-${quantity}`, path };
  });
  return { readings: placed, failed: failed.map(({ name }) => name) };
}

function quantityOf(field: string): string {
  return field.slice(field.lastIndexOf(".") + 1);
}
