/** Finds the cycle of a series, by its autocorrelation. */
import { correlation, mean } from "../numbers.ts";

/** Older values are not looked at. Three of the longest seasons fit. */
const VALUES_MAX = 3000;
/** A series repeats if it is at least this similar to itself one cycle later. */
const CORRELATION_MIN = 0.5;
/** A multiple of the cycle fits about as well as the cycle, so a longer one must fit this much better. */
const BETTER_BY = 0.05;

/** Returns the number of steps after which the values repeat, if they show such a cycle at least twice. */
export function seasonOf(series: readonly number[], stepsMax: number): number | undefined {
  const values = withoutTrend(series.slice(-VALUES_MAX));
  const lagMax = Math.min(stepsMax, Math.floor(values.length / 2));
  const similar = Array.from({ length: lagMax + 2 }, (_, lag) =>
    correlation(values.slice(0, values.length - lag), values.slice(lag)),
  );
  // Any smooth series resembles itself a few steps later. A cycle must first have led away from that.
  const firstUnlike = similar.findIndex((one) => one < 0);
  let season: number | undefined;
  let needed = CORRELATION_MIN;
  for (let lag = firstUnlike + 1; firstUnlike > 0 && lag <= lagMax; lag += 1) {
    const [before = 0, here = 0, after = 0] = similar.slice(lag - 1, lag + 2);
    if (here < needed || here < before || here < after) continue;
    season = lag;
    needed = here + BETTER_BY;
  }
  return season;
}

/** Subtracts the slope of the least squares, because a trend makes all parts of a series look alike. */
function withoutTrend(values: readonly number[]): readonly number[] {
  const offsets = values.map((_, at) => at - (values.length - 1) / 2);
  const slope =
    mean(offsets.map((offset, at) => offset * (values[at] as number))) /
    mean(offsets.map((offset) => offset ** 2));
  return values.map((value, at) => value - slope * at);
}
