/** Recognises the numbers with which a broken sensor reports its failure, such as -127 °C or -3276.8 °C. */
import { isSuspect } from "./failure-numbers.ts";

/** Returns whether a metric is measured in nature. A power of 0 W all night or a fixed set point is no fault. */
export function isNatural(metric: string, unit: string): boolean {
  const hasUnit = unit === "%" ? /humidity/i.test(metric) : /^(Cel|[hk]?Pa)$/.test(unit);
  return hasUnit && !/set_?point|target|offset|calibration/i.test(metric);
}

export function isImpossible(metric: string, unit: string, value: number): boolean {
  return !isInRange(unit, value) && isNatural(metric, unit);
}

export function isInRange(unit: string, value: number): boolean {
  // Humidity sensors are some percent off at the ends of their range.
  if (unit === "%") return value >= -5 && value <= 110;
  return unit === "Cel" ? value >= -273.15 && value <= 2500 && value !== -127 : Number.isFinite(value);
}

interface Measured {
  readonly metric: string;
  readonly unit: string;
  readonly value: number;
}

/** Returns the readings as a history keeps them. A mark of failure becomes a failed reading, which no mean counts. */
export function keptReadings<Reading extends Measured>(readings: readonly Reading[]): readonly Reading[] {
  return readings.some(isFailureMark)
    ? readings.map((one) => (isFailureMark(one) ? { ...one, value: Number.NaN } : one))
    : readings;
}

/** Any other impossible number is kept, because it may only have a wrong scale or unit. */
export function isFailureMark({ metric, unit, value }: Measured): boolean {
  return isImpossible(metric, unit, value) && isSuspect(value);
}
