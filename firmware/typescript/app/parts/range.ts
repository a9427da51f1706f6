/** The range of a thermometer. */
import { PartError } from "../buses/attempts.ts";

/** A reading at the end of a range is off by this much at most. */
const ERROR_CELSIUS = 1;

/** Returns the temperature, or throws SENSOR_RANGE. */
export function celsiusWithin(celsius: number, lowest: number, highest: number): number {
  if (celsius < lowest - ERROR_CELSIUS || celsius > highest + ERROR_CELSIUS)
    throw new PartError("SENSOR_RANGE");
  return celsius;
}
