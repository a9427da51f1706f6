/**
 * Keys of the history in the state store. A series has its readings, and their roll-ups by minute and by
 * hour, in chunks (chunk.ts):
 *
 *   readings/open/<device>/<metric>/<stream><span>               the chunks that grow
 *   readings/<stream>/<span>/<device>/<metric>/<first entry>     full ones
 *
 * Those that grow stand together, so that what all devices say in a second touches few pages of LMDB's; full
 * ones stand by the time that they span, so that what is too old is at the front.
 *
 * Readings are rolled up when their chunk is full. Where roll-ups would save little or nothing, the chunk
 * stands for them, and is kept as long as they would be.
 */
export type Resolution = "raw" | "minute" | "hour";
export const RESOLUTIONS = ["raw", "minute", "hour"] as const;

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
export const DAY_MS = 86_400_000;

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Stream {
  readonly letter: string;
  /** What an entry's time counts. */
  readonly unitMs: number;
  readonly spanMs: number;
  /** Resolution whose retention it has. */
  readonly keptAs: Resolution;
}

const READINGS = { unitMs: 1, spanMs: DAY_MS } as const;

export const RAW: Stream = { ...READINGS, letter: "r", keptAs: "raw" };
/** Readings that have roll-ups by hour, but none by minute. */
export const AS_MINUTES: Stream = { ...READINGS, letter: "s", keptAs: "minute" };
/** Readings that have no roll-ups. */
export const AS_HOURS: Stream = { ...READINGS, letter: "t", keptAs: "hour" };
export const MINUTES: Stream = { letter: "m", unitMs: MINUTE_MS, spanMs: 8 * DAY_MS, keptAs: "minute" };
export const HOURS: Stream = { letter: "h", unitMs: HOUR_MS, spanMs: 128 * DAY_MS, keptAs: "hour" };

export const STREAM_OF: Readonly<Record<Resolution, Stream>> = { raw: RAW, minute: MINUTES, hour: HOURS };

export const STREAMS = [RAW, AS_MINUTES, AS_HOURS, MINUTES, HOURS] as const;

/** Full chunks of readings that answer for a resolution, and need no roll-up. */
export const READINGS_OF: Readonly<Record<Resolution, readonly Stream[]>> = {
  raw: [RAW, AS_MINUTES, AS_HOURS],
  minute: [AS_MINUTES, AS_HOURS],
  hour: [AS_HOURS],
};

/** Readings that stand for roll-ups stay as long as any resolution needs them. */
export function keptMsOf(stream: Stream, retentionMs: Readonly<Record<Resolution, number>>): number {
  const served = RESOLUTIONS.filter((one) => one === stream.keptAs || READINGS_OF[one].includes(stream));
  return Math.max(...served.map((one) => retentionMs[one]));
}

/** A roll-up has seven fields and a reading two, so it is larger than this many readings. */
const FEW_READINGS = 3;
/** Readings stand for their minutes while a minute has no more than this, which a roll-up took as a row. */
const IN_MINUTE_MAX = { bytes: 24, readings: 60 };

/** Returns the stream for these readings, which are sorted and take `bytes` on disk. */
export function streamOf(readings: readonly { readonly timeMs: number }[], bytes: number): Stream {
  const countOf = (unitMs: number): number => {
    let [count, last] = [0, -1];
    for (const { timeMs } of readings) {
      count += Number(Math.floor(timeMs / unitMs) !== last);
      last = Math.floor(timeMs / unitMs);
    }
    return count;
  };
  if (readings.length <= FEW_READINGS * countOf(HOUR_MS)) return AS_HOURS;
  const minutes = countOf(MINUTE_MS);
  const most = bytes <= IN_MINUTE_MAX.bytes * minutes ? IN_MINUTE_MAX.readings : FEW_READINGS;
  return readings.length <= most * minutes ? AS_MINUTES : RAW;
}

export const ROOT = "readings/";
/** Full chunks of all series in one stream. */
export const fullPrefix = ({ letter }: Stream): string => `${ROOT}${letter}/`;
/** Chunks of all series that grow. */
export const OPEN_PREFIX = `${ROOT}open/`;

const SPAN_DIGITS = 6;
/** No time has a later span, and the one after it still has a key. */
export const SPAN_MAX = 36 ** SPAN_DIGITS - 2;

export function fullKey(stream: Stream, span: number, series: string): string {
  return `${fullPrefix(stream)}${digitsOf(span)}/${series}/`;
}

export function openKey(stream: Stream, series: string): string {
  return `${OPEN_PREFIX}${series}/${stream.letter}`;
}

export function digitsOf(span: number): string {
  return span.toString(36).padStart(SPAN_DIGITS, "0");
}

export interface Place {
  readonly stream: Stream;
  readonly span: number;
  /** Device and metric. */
  readonly series: string;
}

/** What a chunk's key says. */
export function placeOf(key: string): Place | undefined {
  const isOpen = key.startsWith(OPEN_PREFIX);
  const at = isOpen ? key.length - SPAN_DIGITS : ROOT.length + 2;
  const letter = isOpen ? key[at - 1] : key[ROOT.length];
  const span = Number.parseInt(key.slice(at, at + SPAN_DIGITS), 36);
  const stream = STREAMS.find((one) => one.letter === letter);
  if (stream === undefined || !(span >= 0)) return undefined;
  const series = isOpen
    ? key.slice(OPEN_PREFIX.length, at - 2)
    : key.slice(at + SPAN_DIGITS + 1, key.lastIndexOf("/"));
  return { stream, span, series };
}

/** End of the range of keys that begin so. */
export function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)}`;
}

export function seriesKey(device: string, metric: string): string {
  return `${device}/${escapedMetric(metric)}`;
}

/** A metric's name may hold any character; escaped, it cannot be taken for a part of another key. */
export function escapedMetric(metric: string): string {
  return encodeURIComponent(metric.toWellFormed());
}

/**
 * The series of a state has this before its name, where another series has its metric. Its points are codes
 * that cannot be added up. So they are never rolled up, and are kept as long as the hours of a metric.
 */
const STATE_MARK = "\0";
const STATE_MARK_IN_KEY = `/${escapedMetric(STATE_MARK)}`;

export function seriesOfState(state: string): string {
  return STATE_MARK + state;
}

/** Takes a series' name, or what seriesKey() has made of it. */
export function isStateSeries(series: string): boolean {
  return series.startsWith(STATE_MARK) || series.includes(STATE_MARK_IN_KEY);
}
