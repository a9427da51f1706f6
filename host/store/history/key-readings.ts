/**
 * Keeps the *key readings* of a meter when its other readings expire, so that a billed amount stays the same.
 *
 * An hour's roll-up is enough for a meter that runs smoothly. But it cannot say what a plug has counted
 * between three power cuts, when an outage over midnight ended, or what a meter showed at a midnight that is
 * in the middle of an hour in UTC. So these readings stay for as long as the hours do:
 *
 *   - the first and the last one of each local hour
 *   - both ends of a step that begins a fall, touches 0, or is far larger than the hour's other steps
 *   - the last one of each minute, in an hour with a fall, a 0 or a jump
 *
 * They are copies in a series of their own, which is stored like a state's. So no roll-up counts them, and no
 * query or export takes them for the whole hour.
 */
import type { StateReader, StateTransaction } from "../state-store.ts";
import { rawEntries } from "./chunk.ts";
import { type RawPoint, SeriesReader } from "./read.ts";
import { escapedMetric, HOUR_MS, MINUTE_MS, type Place, type Span, seriesOfState } from "./streams.ts";
import { writeSeries } from "./write.ts";

/** Of an hour with more unusual steps, the largest are kept. */
const STEPS_MAX = 32;
/** A step is unusual if it is this many times the median, or if its hour has only a few steps. */
const UNUSUAL = { factor: 8, fewSteps: 4 };
/** An hour has a jump if a step or its whole change is this many times the median, or if its value grows so. */
const EVENTFUL = { stepFactor: 1000, hourFactor: 25, growth: 4 };

export interface Meters {
  /** Takes what seriesKey() returns. */
  has(series: string): boolean;
  /** Returns how far the site's clocks are ahead of UTC. */
  offsetMs(timeMs: number): number;
}

/** Returns the name under which the key readings of a metric are stored. */
export function keyMetricOf(metric: string): string {
  return seriesOfState(seriesOfState(metric));
}

export function keySeriesOf(series: string): string {
  return series.replace("/", `/${escapedMetric(keyMetricOf(""))}`);
}

export function hasKeyReadings({ stream, series }: Place, meters: Meters | undefined): meters is Meters {
  return stream.unitMs === 1 && stream.keptAs !== "hour" && meters?.has(series) === true;
}

/** Call it before a chunk is deleted. `offMs` is what the chunk's clock was off. It may be repeated. */
export function keepKeyReadings(
  transaction: StateTransaction,
  { place, chunk, offMs }: { readonly place: Place; readonly chunk: Uint8Array; readonly offMs: number },
  meters: Meters,
): void {
  const startMs = place.span * place.stream.spanMs + offMs;
  const readings = rawEntries(chunk)
    .map(({ at, value }) => ({ timeMs: startMs + at, value }))
    .filter(({ timeMs, value }) => timeMs >= 0 && Number.isFinite(value));
  const offsetMs = meters.offsetMs(startMs);
  const hours = [
    ...Map.groupBy(readings, ({ timeMs }) => Math.floor((timeMs + offsetMs) / HOUR_MS)).values(),
  ];
  const usual = medianOf(hours.map(changeIn).filter(Boolean));
  const keys = hours.flatMap((hour) => keysOf(hour, changeIn(hour) > EVENTFUL.hourFactor * usual));
  writeSeries({ transaction, series: keySeriesOf(place.series), clock: 0 }, keys);
}

/** Returns the key readings of a span, oldest first. */
export function readKeyReadings(reader: StateReader, series: string, span: Span): RawPoint[] {
  const all = [...new SeriesReader(reader, keySeriesOf(series)).raw(span)];
  // A crash before a file was deleted makes the next start copy its key readings again.
  return [...new Map(all.map((one) => [`${one.timeMs} ${one.value}`, one])).values()];
}

function keysOf(hour: readonly RawPoint[], isBusy: boolean): RawPoint[] {
  const steps = hour
    .slice(1)
    .map(({ value }, at) => ({ at, to: value, change: value - (hour[at] as RawPoint).value }))
    .filter(({ change }) => change !== 0);
  const median = medianOf(steps.map(({ change }) => Math.abs(change)));
  const unusual = steps.filter(
    ({ to, change }, index) =>
      (change < 0 && (steps[index - 1]?.change ?? 0) >= 0) ||
      to === 0 ||
      to === change ||
      steps.length <= UNUSUAL.fewSteps ||
      Math.abs(change) > UNUSUAL.factor * median,
  );
  const largest = unusual.sort((a, b) => Math.abs(b.change) - Math.abs(a.change)).slice(0, STEPS_MAX);
  const kept = new Set([0, hour.length - 1, ...largest.flatMap(({ at }) => [at, at + 1])]);
  const isEventful =
    isBusy ||
    unusual.some(({ to, change }) => change < 0 || to === change || change > EVENTFUL.stepFactor * median) ||
    (hour.at(-1)?.value ?? 0) > EVENTFUL.growth * Math.abs(hour[0]?.value ?? 0);
  const minuteOf = (at: number): number => Math.floor((hour[at]?.timeMs ?? 0) / MINUTE_MS);
  return hour.filter((_, at) => kept.has(at) || (isEventful && minuteOf(at) !== minuteOf(at + 1)));
}

function changeIn(hour: readonly RawPoint[]): number {
  return Math.abs((hour.at(-1)?.value ?? 0) - (hour[0]?.value ?? 0));
}

function medianOf(numbers: readonly number[]): number {
  return Float64Array.from(numbers).sort()[(numbers.length - 1) >> 1] ?? 0;
}
