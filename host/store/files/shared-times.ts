/**
 * The values of one message have the same time, and irregular times take more room than the values. So a file
 * stores a device's times once. A later chunk borrows them from earlier ones, which may begin and end elsewhere:
 *
 *   lenders    humidity/0 ──────────────┤ humidity/k2x1 ───────────────┤
 *   borrower                power/9fz0 ├──┴───────────┤
 *
 * In the file, a borrower has its lenders' keys. A reader puts their columns of times in the place of those
 * keys, without decoding them. That gives a chunk of format 3 (chunk.ts), which needs no other chunk, and whose
 * checksum covers the borrowed times too. Such a chunk never enters the database, and is never sent to a node.
 *
 *   a lender's key   the number of characters that it shares with the key before, which is at first the
 *                    borrower's; then the number of its other characters, and each of them; all as varints
 */
import { concat } from "../../../protocols/bytes.ts";
import type { DiskFile } from "../../io/seams.ts";
import {
  borrowingChunk,
  borrowsTimes,
  encodeChunk,
  HEADER_BYTES,
  headerOf,
  isInRows,
  rawEntries,
  readTimesPart,
  splitReadings,
  type TimesPart,
} from "../history/chunk.ts";
import type { Pointer } from "../history/periods.ts";
import { ValueReader, varintsOf } from "../history/values.ts";
import type { Entry } from "./file-block.ts";
import { scanSortedFile } from "./sorted-file.ts";

/** Only a device's first chunks with times of their own lend them, so that a scan need not remember more. */
const LENDERS_MAX = 256;
/** A query decodes a lender's times for each part. A chunk that would need more parts keeps its own times. */
const PARTS_MAX = 6;
/** A smaller gain is not worth reading another block. */
const SAVED_BYTES_MIN = 16;

interface Lender {
  readonly key: string;
  readonly times: readonly number[];
  readonly column: Uint8Array;
}

type Loan = TimesPart & { readonly key: string };

/** Turns the chunks of one file into what the file stores. They must be readings, in the order of their keys. */
export class TimeSharing {
  readonly #lenders = new Lenders<Lender>();

  stored([key, chunk]: Entry): Uint8Array {
    const lenders = this.#lenders.before(key);
    const own = isInRows(chunk) ? undefined : splitReadings(chunk);
    const borrower = own && borrowerOf([key, chunk], own, lenders);
    if (borrower !== undefined) return borrower;
    const whole = withOwnTimes(chunk);
    const { times = [], timeBytes = 0 } = (whole === chunk ? own : splitReadings(whole)) ?? {};
    this.#lenders.add({ key, times, column: columnOf(whole, timeBytes) });
    return whole;
  }
}

/** Returns the chunk in a format that can lend its times. */
export function withOwnTimes(chunk: Uint8Array): Uint8Array {
  return borrowsTimes(chunk) ? encodeChunk(rawEntries(chunk), headerOf(chunk)) : chunk;
}

/** Returns the chunk that an entry of a file stands for, or undefined if `find` lacks one of its lenders. */
export function chunkOfEntry(
  [ownKey, stored]: Entry,
  find: (key: string) => Uint8Array | undefined,
): Uint8Array | undefined {
  if (!borrowsTimes(stored)) return stored;
  const reader = new ValueReader(stored, HEADER_BYTES);
  const pieces: Uint8Array[] = [];
  let key = ownKey;
  let copied = 0;
  for (let parts = reader.varint(); parts > 0; parts -= 1) {
    const { bytes } = readTimesPart(reader);
    pieces.push(stored.subarray(copied, reader.at));
    key = key.slice(0, reader.varint());
    for (let left = reader.varint(); left > 0; left -= 1) key += String.fromCharCode(reader.varint());
    copied = reader.at;
    const lender = find(key);
    if (lender === undefined) return undefined;
    pieces.push(columnOf(lender, bytes));
  }
  return concat([...pieces, stored.subarray(copied)]);
}

/** Works like scanSortedFile() for a file of chunks. It leaves out those whose times were in a damaged block. */
export function scanChunks(
  file: DiskFile,
  onChunks: (chunks: readonly Entry[]) => void | Promise<void>,
): Promise<Pointer | undefined> {
  const seen = new Lenders<Entry>();
  return scanSortedFile(file, (entries) =>
    onChunks(
      entries.flatMap((entry): Entry[] => {
        const lenders = seen.before(entry[0]);
        const chunk = chunkOfEntry(entry, (key) => lenders.find(([one]) => one === key)?.[1]);
        if (!borrowsTimes(entry[1])) seen.add(entry);
        return chunk === undefined ? [] : [[entry[0], chunk]];
      }),
    ),
  );
}

/** Remembers the lenders of the device whose chunks are passing by. */
class Lenders<Item> {
  #device = "";
  #items: Item[] = [];

  before(key: string): readonly Item[] {
    const device = key.slice(0, key.lastIndexOf("/", key.lastIndexOf("/") - 1));
    if (device !== this.#device) this.#items = [];
    this.#device = device;
    return this.#items;
  }

  add(item: Item): void {
    if (this.#items.length < LENDERS_MAX) this.#items.push(item);
  }
}

function borrowerOf(
  [key, chunk]: Entry,
  { times, timeBytes }: ReturnType<typeof splitReadings>,
  lenders: readonly Lender[],
): Uint8Array | undefined {
  const loans = timeBytes > SAVED_BYTES_MIN ? loansFor(times, lenders) : undefined;
  if (loans === undefined) return undefined;
  const joined = borrowingChunk(chunk, loans, timeBytes);
  const stored = concat([
    joined.subarray(0, HEADER_BYTES),
    varintsOf([loans.length, ...loans.flatMap((loan, at) => numbersOf(loan, loans[at - 1]?.key ?? key))]),
    chunk.subarray(HEADER_BYTES + timeBytes),
  ]);
  if (stored.length + SAVED_BYTES_MIN > chunk.length) return undefined;
  // Only a column of plain integers can be read in part.
  return splitReadings(joined).times.every((time, at) => time === times[at]) ? stored : undefined;
}

/** Covers the times with the longest runs that the lenders have. Returns undefined if they cannot. */
function loansFor(times: readonly number[], lenders: readonly Lender[]): Loan[] | undefined {
  const loans: Loan[] = [];
  for (let at = 0; at < times.length;) {
    const time = times[at] as number;
    let best: Loan | undefined;
    for (const { key, column, times: lent } of lenders) {
      const skip = time >= (lent[0] ?? 0) && time <= (lent.at(-1) ?? -1) ? lent.indexOf(time) : -1;
      let count = 0;
      while (skip >= 0 && at + count < times.length && lent[skip + count] === times[at + count]) count += 1;
      if (count > (best?.count ?? 0)) best = { key, column, skip, count };
    }
    if (best === undefined || loans.push(best) > PARTS_MAX) return undefined;
    at += best.count;
  }
  return loans;
}

function numbersOf({ key, skip, count, column }: Loan, before: string): number[] {
  let same = 0;
  while (same < key.length && key[same] === before[same]) same += 1;
  const characters = Array.from({ length: key.length - same }, (_, at) => key.charCodeAt(same + at));
  return [skip, count, column.length, same, characters.length, ...characters];
}

function columnOf(lender: Uint8Array, bytes: number): Uint8Array {
  return lender.subarray(HEADER_BYTES, HEADER_BYTES + bytes);
}
