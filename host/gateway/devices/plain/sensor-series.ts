/**
 * Keeps a series with the sensor that began it. Tasmota numbers its 1-Wire probes again at each start, so a lost
 * probe moves the others to new places in the message. Only their addresses tell the fridge from the freezer.
 */
import type { MetricModel } from "../../../model/device-model.ts";
import { isSameMetric } from "../../../model/metric-names.ts";
import type { DecodedReading } from "./decoder.ts";

/** An entry of the setting `plain.sensors`. */
export interface SensorSetting {
  readonly address: string;
  readonly metric: string;
}

/**
 * Returns the readings with the fields of their sensors' series. A sensor that has taken over a series keeps
 * its own too, so rules on either name go on working.
 */
export function inSeriesOfSensors(
  readings: readonly DecodedReading[],
  metrics: readonly MetricModel[],
  settings: readonly SensorSetting[],
): DecodedReading[] {
  const present = new Set(readings.flatMap(({ sensor }) => sensor ?? []));
  const given = settings.filter(({ address }) => present.has(address.toUpperCase()));
  const series = metrics.map(({ name, field = name, sensor, mayReplace }) => ({
    name,
    field,
    mayReplace,
    sensor: given.find(({ metric }) => isSameMetric(metric, name))?.address.toUpperCase() ?? sensor,
  }));
  const missing = [
    ...new Set(series.flatMap(({ sensor }) => (!sensor || present.has(sensor) ? [] : sensor))),
  ];
  return readings.flatMap((reading) => {
    const { sensor, metric, field = metric, path = field } = reading;
    if (sensor === undefined) return reading;
    const quantity = quantityOf(field);
    const own = series.filter((one) => one.sensor === sensor && quantityOf(one.field) === quantity);
    const atPlace = series.find((one) => one.field === field);
    const owner = atPlace?.sensor ?? "";
    // A probe that came when the owner of its place was missing stands in for that one, because rules must not go blind.
    const standsIn =
      missing.includes(owner) &&
      own.every(({ mayReplace }) => mayReplace?.includes(owner)) &&
      !given.some(({ address }) => address.toUpperCase() === sensor);
    const lent = standsIn ? [{ ...reading, sensor: owner, standIn: sensor }] : [];
    if (own.length > 0)
      return [...own.map((one) => ({ ...reading, field: one.field, metric: one.name, path })), ...lent];
    const first = missing.length === 0 ? reading : { ...reading, mayReplace: missing };
    // A series from before addresses were stored goes to the sensor that has its place now.
    if (atPlace?.sensor === undefined) return first;
    const chip = /^[^.-]*/.exec(field)?.[0];
    return [
      { ...first, field: `${sensor}.${quantity}`, metric: `${chip}-${sensor}-${quantity}`, path },
      ...lent,
    ];
  });
}

function quantityOf(field: string): string {
  return field.slice(field.lastIndexOf(".") + 1);
}
