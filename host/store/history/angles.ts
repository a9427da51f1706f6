/**
 * The circular mean of the angles in an hour or a minute, for which 359° and 1° give 0°. Roll-ups store a
 * plain sum, which is wrong where the angles lie on both sides of north, so finer history is read for those.
 */
import type { Summary, SummaryReader } from "./summaries.ts";

/** Within so many degrees, the plain mean differs from the circular one by less than 0.15°. */
const NARROW_DEGREES = 30;
const RADIANS = Math.PI / 180;

export type Angles = Omit<Summary, "lastMs">;

interface Direction {
  readonly east: number;
  readonly north: number;
  readonly isEstimated: boolean;
}

/** Returns the mean in degrees, from 0 to below 360. It is estimated where the finer history has expired. */
export function circularMean(
  reader: SummaryReader,
  angles: Angles,
): { readonly value: number; readonly isEstimated?: true } {
  const { east, north, isEstimated } = directionOf(reader, angles);
  const value = (Math.round((Math.atan2(east, north) / RADIANS + 360) * 1e6) % 360e6) / 1e6;
  return { value, ...(isEstimated && { isEstimated }) };
}

function directionOf(reader: SummaryReader, angles: Angles): Direction {
  const { count, min, max, sum, last } = angles;
  if (max - min <= NARROW_DEGREES) return towards(sum / count, count, false);
  if (count === 2) return sumOf([towards(min, 1, false), towards(max, 1, false)]);
  const parts = reader.partsOf(angles);
  if (parts !== undefined) return sumOf(parts.map((part) => directionOf(reader, part)));
  return towards(max - min < 180 ? sum / count : last, count, true);
}

function towards(degrees: number, weight: number, isEstimated: boolean): Direction {
  return {
    east: weight * Math.sin(degrees * RADIANS),
    north: weight * Math.cos(degrees * RADIANS),
    isEstimated,
  };
}

function sumOf(directions: readonly Direction[]): Direction {
  return directions.reduce((sum, one) => ({
    east: sum.east + one.east,
    north: sum.north + one.north,
    isEstimated: sum.isEstimated || one.isEstimated,
  }));
}
