/**
 * A period is one span of one stream (history/streams.ts), such as the readings of a day. Its id is the part
 * that the keys of its chunks share. The database lists the periods that have a file:
 *
 *   readings/r/000g2k/<device>/...   a chunk of the period r/000g2k
 *   history-file/r/000g2k            the description of its file, as JSON
 *   2027-01-01.r000g2k.3             the name of its third file
 */

import type { StateReader } from "../state-store.ts";
import { endOf, fullPrefix, placeOf, ROOT, type Span, STREAMS, type Stream } from "./streams.ts";

export const FILE_PREFIX = "history-file/";
export const PERIOD_LENGTH = 8;
/** An empty file with one of these endings says that a file was given up, or that reading it has failed. */
export const MARKS = { expired: ".expired", suspect: ".suspect" } as const;

export interface PeriodFile {
  readonly period: string;
  readonly generation: number;
  readonly root: Pointer;
  /** The clocks that have timed its chunks. */
  readonly clocks: readonly number[];
  readonly writtenMs: number;
}

export type FileId = Pick<PeriodFile, "period" | "generation">;

const decoder = new TextDecoder();
let named: { readonly period?: string; readonly stem?: string } = {};

/** Returns undefined unless the key is that of a full chunk. */
export function periodOf(key: string): string | undefined {
  const isFull = key.startsWith(ROOT) && key[ROOT.length + 1] === "/";
  return isFull ? key.slice(ROOT.length, ROOT.length + PERIOD_LENGTH) : undefined;
}

export function keysOf(period: string): { readonly from: string; readonly to: string } {
  return { from: `${ROOT}${period}/`, to: endOf(`${ROOT}${period}/`) };
}

/** The times are those of the chunks' clocks, without corrections. */
export function spanOf(period: string): Span & { readonly stream: Stream } {
  const place = placeOf(keysOf(period).from);
  if (place === undefined) throw new RangeError(`${period} is not a period of the history.`);
  const { stream, span } = place;
  return { stream, fromMs: span * stream.spanMs, toMs: (span + 1) * stream.spanMs };
}

export function fileOf(reader: StateReader, period: string): PeriodFile | undefined {
  const bytes = reader.get(FILE_PREFIX + period);
  return bytes && decodeFile(bytes);
}

export function allFiles(reader: StateReader): PeriodFile[] {
  return Array.from(reader.range({ from: FILE_PREFIX, to: endOf(FILE_PREFIX) }), ([, bytes]) =>
    decodeFile(bytes),
  );
}

/** Yields the periods of which the database itself has chunks. */
export function* periodsIn(database: StateReader): Generator<string> {
  for (const prefix of STREAMS.map(fullPrefix))
    for (let from = prefix; ;) {
      const [first] = database.range({ from, to: endOf(prefix), limit: 1, withoutFiles: true });
      const period = first && periodOf(first[0]);
      if (period === undefined) break;
      yield period;
      from = keysOf(period).to;
    }
}

export function decodeFile(bytes: Uint8Array): PeriodFile {
  return JSON.parse(decoder.decode(bytes)) as PeriodFile;
}

export function sizeOf(file: PeriodFile | undefined): number {
  return file === undefined ? 0 : file.root[0] + file.root[1];
}

export function nameOf({ period, generation }: FileId): string {
  // A query reads several blocks of a file in a row, and writing a date is slow.
  if (named.period !== period)
    named = { period, stem: `${dayOf(spanOf(period).fromMs)}.${period.replace("/", "")}` };
  return `${named.stem}.${generation}`;
}

/** Returns undefined for any other name than that of a period's file. */
export function idOfName(name: string): FileId | undefined {
  const [, letter, span, generation] = /^[-+\d]+\.([rstmh])([\da-z]{6})\.(\d+)$/.exec(name) ?? [];
  return letter === undefined ? undefined : { period: `${letter}/${span}`, generation: Number(generation) };
}

/** Says what a period holds, for a person. */
export function describePeriod(period: string, series?: string): string {
  const { stream, fromMs, toMs } = spanOf(period);
  const of = series === undefined ? "" : ` of ${series}`;
  return stream.unitMs === 1
    ? `readings${of} on ${dayOf(fromMs)}`
    : `aggregates by ${stream.keptAs}${of} from ${dayOf(fromMs)} to ${dayOf(toMs - 1)}`;
}

function dayOf(timeMs: number): string {
  return new Date(timeMs).toJSON()?.split("T")[0] ?? "0";
}

export type Pointer = readonly [offset: number, bytes: number, checksum: number];
