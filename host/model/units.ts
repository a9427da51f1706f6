/** The units that the gateway knows and prefers. protocols/units.ts has their table. */
import { scaleOf, typedUnitOf, ucumOf } from "../../protocols/units.ts";
import { METRIC_CLASSES } from "./value-classes.ts";

export {
  converted,
  isKelvinDifference,
  rounded,
  scaleOf,
  spellingOf,
  ucumOf,
} from "../../protocols/units.ts";

/** Home Assistant's units that have no scale are known too. */
const CLASS_UNITS = new Set([...METRIC_CLASSES.values()].flatMap(({ units }) => units.map(ucumOf)));

/** A new metric is stored in these units instead, so that one alert rule fits all devices. */
const PREFERRED = new Map([
  ["[degF]", "Cel"],
  ["mbar", "hPa"],
  ["mm[Hg]", "hPa"],
  ["[in_i'Hg]", "hPa"],
]);

/** Returns the code of a unit that a person has typed, or undefined if the table does not have it. */
export function knownUnitOf(typed: string): string | undefined {
  const unit = typedUnitOf(typed);
  return unit !== "" && (scaleOf(unit) !== undefined || CLASS_UNITS.has(unit)) ? unit : undefined;
}

export function preferredUnit(unit: string): string {
  return PREFERRED.get(unit) ?? unit;
}
