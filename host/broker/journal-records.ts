/**
 * The bytes of the journal's records. A record is a list of entries in CBOR, or a zero and that list
 * deflated.
 */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { Encoder } from "cbor-x";

/** The first element is the kind; stored-state.ts has them all. */
export type JournalEntry = readonly [kind: string, ...rest: unknown[]];

/** Each record is readable by itself, and by any reader of CBOR. */
const codec = new Encoder({ useRecords: false, mapsAsObjects: true, tagUint8Array: false });
const DEFLATED = 0;
/** A smaller record gains less than it costs. */
const DEFLATED_BYTES_MIN = 1024;

export function encodeEntries(entries: readonly JournalEntry[]): Uint8Array {
  const plain = codec.encode(entries);
  // The encoder uses its buffer again.
  if (plain.length < DEFLATED_BYTES_MIN) return new Uint8Array(plain);
  return Buffer.concat([
    Uint8Array.of(DEFLATED),
    deflateRawSync(plain, { level: 3, memLevel: 6, windowBits: 13 }),
  ]);
}

export function decodeEntries(record: Uint8Array): JournalEntry[] {
  return codec.decode(record[0] === DEFLATED ? inflateRawSync(record.subarray(1)) : record);
}

/**
 * Leaves out a retained message that a later one replaces, and a queued one that has been delivered since.
 */
export function withoutOutdated(entries: readonly JournalEntry[]): JournalEntry[] {
  const left: (JournalEntry | undefined)[] = [...entries];
  const [retained, queued] = [new Map<string, number>(), new Map<string, number>()];
  for (const [at, [kind, subject, id]] of entries.entries()) {
    if (kind === "retained") {
      const [topic] = subject as [string];
      const before = retained.get(topic);
      if (before !== undefined) left[before] = undefined;
      retained.set(topic, at);
    } else if (kind === "kept") queued.set(`${id} ${subject}`, at);
    else if (kind === "settled") {
      const before = queued.get(`${id} ${subject}`);
      if (before !== undefined) [left[before], left[at]] = [undefined, undefined];
    }
  }
  return left.filter((entry) => entry !== undefined);
}
