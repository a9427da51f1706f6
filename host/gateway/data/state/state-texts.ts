/**
 * Stores the strings of states in the history, which holds only numbers. Each change to a string has the string's
 * checksum in the state's series (state-codes.ts), and the string itself in a second series, in pieces with the same
 * time. So files, retention, repairs and other nodes treat a string exactly as they treat its change.
 *
 *   piece   its number in the string × 2^40 + five bytes of the string's JSON, the first byte lowest
 *
 * JSON has no zero byte, so zeros fill the last piece. The history keeps the points of one time in their order.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { History } from "../../../store/history/history.ts";
import type { DeviceReadings } from "../../../store/history/recent.ts";
import { HOUR_MS, seriesOfState } from "../../../store/history/streams.ts";
import type { StateReader } from "../../../store/state-store.ts";
import { codeOf, codeOfJson, isWord } from "./state-codes.ts";

const PIECE_BYTES = 5;
const PIECE_RANGE = 256 ** PIECE_BYTES;
/** A change that came from another node may have a slightly different time than its string. */
const MARGIN_MS = 5_000;
const TEXT_MARK = "\u0001";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface TextSource {
  readonly history: History;
  readonly state: StateReader;
}

interface StoredText {
  readonly timeMs: number;
  readonly json: Uint8Array;
}

/** Returns the name of the series that has a state's strings. */
export function seriesOfTexts(state: string): string {
  return seriesOfState(TEXT_MARK + state);
}

/** Returns all points that the history needs for one change of a state. */
export function pointsOfChange(state: string, value: Value, timeMs: number): DeviceReadings["readings"] {
  const change = { metric: seriesOfState(state), timeMs, value: codeOf(value) };
  if (!isWord(value)) return [change];
  const json = encoder.encode(JSON.stringify(value));
  const metric = seriesOfTexts(state);
  const pieces = Array.from({ length: Math.ceil(json.length / PIECE_BYTES) }, (_, number) => {
    const bytes = json.subarray(number * PIECE_BYTES, (number + 1) * PIECE_BYTES);
    return {
      metric,
      timeMs,
      value: number * PIECE_RANGE + bytes.reduceRight((sum, byte) => sum * 256 + byte, 0),
    };
  });
  return [change, ...pieces];
}

/** Finds the strings of one state's changes for one query. It holds those of one hour at a time. */
export class TextReader {
  readonly #source: TextSource;
  readonly #series: { readonly device: string; readonly metric: string };
  #hour = Number.NaN;
  #byCode: ReadonlyMap<number, readonly StoredText[]> = new Map();

  constructor(source: TextSource, device: string, state: string) {
    this.#source = source;
    this.#series = { device, metric: seriesOfTexts(state) };
  }

  /** Returns undefined if the history lacks the string. Of two with the same checksum, the nearer one counts. */
  find(code: number, timeMs: number): Value | undefined {
    const hour = Math.floor(timeMs / HOUR_MS);
    if (hour !== this.#hour) this.#byCode = Map.groupBy(this.#read(hour), ({ json }) => codeOfJson(json));
    this.#hour = hour;
    const nearest = this.#byCode
      .get(code)
      ?.reduce((best, one) => (Math.abs(one.timeMs - timeMs) < Math.abs(best.timeMs - timeMs) ? one : best));
    return nearest && (JSON.parse(decoder.decode(nearest.json)) as Value);
  }

  #read(hour: number): StoredText[] {
    const { history, state } = this.#source;
    const { points } = history.raw(state, {
      ...this.#series,
      fromMs: Math.max(0, hour * HOUR_MS - MARGIN_MS),
      toMs: (hour + 1) * HOUR_MS + MARGIN_MS,
      limit: Number.POSITIVE_INFINITY,
    });
    const texts: { readonly timeMs: number; readonly bytes: number[] }[] = [];
    for (const { timeMs, value } of points) {
      if (value < PIECE_RANGE) texts.push({ timeMs, bytes: [] });
      for (let rest = value % PIECE_RANGE; rest > 0; rest = Math.floor(rest / 256))
        texts.at(-1)?.bytes.push(rest % 256);
    }
    return texts.map(({ timeMs, bytes }) => ({ timeMs, json: Uint8Array.from(bytes) }));
  }
}
