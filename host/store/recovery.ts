/**
 * Recovery of the log from its folder at the start. Whatever is whole is kept and can be read; what is
 * damaged is skipped, reported, and left where it is. segment-scan.ts tells damage from a torn tail, which
 * alone is cut.
 *
 * A cut zeroes the tail and syncs the zeros before anything is appended: otherwise an old sector could come
 * to light behind a new batch that happens to end where the old one begins. The sync also covers batches that
 * were whole but perhaps only in the page cache of a process that was killed: nobody may read them before
 * they are on the disk.
 *
 * Segments that the caller does not need for its start are checked later, or when they are first read.
 *
 * A segment's place follows from its name and its size from the file, so that a damaged header costs nothing;
 * the log's id from its other segments, or from a batch.
 */
import { viewOf } from "../../protocols/bytes.ts";
import { isTardigradeError } from "../../protocols/error.ts";
import type { Disk, DiskFile } from "../io/seams.ts";
import { ignoreFullDisk } from "./disk-space.ts";
import { logIdOf } from "./log-id.ts";
import {
  BATCH_HEADER_BYTES,
  baseOfName,
  bodyOf,
  corrupt,
  decodeBatchHeader,
  decodeSegmentHeader,
  encodeSegmentHeader,
  RECORD_HEADER_BYTES,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  segmentName,
} from "./segment.ts";
import { type Hole, type Scan, scanSegment, WINDOW_BYTES } from "./segment-scan.ts";

/** A segment of another log, or one that nothing confirms, gets this behind its name. */
const SET_ASIDE = ".set-aside";

/** One segment of an open log. */
export interface Segment extends SegmentHeader {
  readonly name: string;
  /** Starts of some of its batches, ascending. */
  index: number[];
  holes: readonly Hole[];
  /** Position after its last batch. */
  end: number;
  /** While this is there, the segment has not been checked, and it must be awaited before those three are used. */
  check?: (() => Promise<unknown>) | undefined;
}

/** Bytes that had been synced and cannot be read. */
export interface LogDamage {
  readonly segment: string;
  readonly position: number;
  readonly bytes: number;
}

export interface Recovered {
  readonly segments: Segment[];
  /** The last segment's file, synced. */
  readonly file: DiskFile;
  readonly records: number;
  readonly tornBytes: number;
  readonly damage: readonly LogDamage[];
  /** Checks the segments that were left out, and resolves with their damage. It is absent if there are none. */
  readonly checkRest?: ((isStopped: () => boolean) => Promise<LogDamage[]>) | undefined;
  /** Whether the last batch is one without records, so that all others are proven. */
  readonly proven: boolean;
  /** A full disk that copies on write has refused these. They must be on the disk before any further batch. */
  readonly unwritten: readonly Write[];
}

export interface Write {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** What is damaged; where that is refused, the first ends the start before anything is changed. */
class DamageReport {
  readonly all: LogDamage[] = [];
  readonly #refuses: boolean;

  constructor(refuses: boolean) {
    this.#refuses = refuses;
  }

  report(damage: LogDamage): void {
    if (this.#refuses) throw corrupt(damage.segment, damage.position, `${damage.bytes} bytes cannot be read`);
    this.all.push(damage);
  }
}

interface SegmentFile {
  readonly name: string;
  readonly base: number;
  readonly sizeBytes: number;
  /** Undefined when it is damaged. */
  readonly header: SegmentHeader | undefined;
}

/**
 * Reads all segments in `names` and makes the log appendable at its end. `syncedEnd` is an offset below which
 * everything was synced, as the caller knows; a log that ends before it must be continued behind it.
 * Undefined when no segment is left.
 */
export async function recover(
  disk: Disk,
  folder: string,
  options: {
    readonly names: readonly string[];
    readonly syncedEnd: number;
    readonly onDamage: "skip" | "refuse";
    readonly checkedFrom?: number | undefined;
  },
): Promise<Recovered | undefined> {
  const damage = new DamageReport(options.onDamage === "refuse");
  const found = await identify(disk, folder, options.names, damage);
  const segments: Segment[] = [];
  const unchecked: Unchecked[] = [];
  let records = 0;
  let firstProven: number | undefined;
  for (const [number, header] of found.entries()) {
    const isLast = number === found.length - 1;
    if (!isLast && header.base + header.bytes <= (options.checkedFrom ?? 0)) {
      const later = uncheckedSegment(disk, folder, header);
      unchecked.push(later);
      segments.push(later.segment);
      continue;
    }
    const file = await disk.open(`${folder}/${header.name}`);
    let keep = false;
    try {
      const scan = await scanSegment(file, header, isLast ? options.syncedEnd : Number.POSITIVE_INFINITY);
      if (number === unchecked.length) firstProven = scan.firstProven;
      else reached(segments.at(-1), scan.firstProven, header.base, damage);
      segments.push({ ...header, index: scan.index, holes: scan.holes, end: scan.end });
      records += scan.records;
      const missing = isLast ? Math.min(options.syncedEnd - header.base, header.bytes) : scan.written;
      reportUnreadable(header.name, scan, missing, damage);
      if (!isLast) continue;
      const isTorn = missing <= scan.end;
      const unwritten = await writeAgain(file, scan.lastProven, scan.end);
      if (isTorn) unwritten.push(...(await cut(file, scan.end, scan.written)));
      // The last batch may end in zeros, and a compressed one always does.
      const tornBytes = isTorn ? Math.max(0, scan.written - scan.end) : 0;
      keep = true;
      const next = { base: found[unchecked.length]?.base ?? 0, firstProven };
      return {
        checkRest: unchecked.length === 0 ? undefined : (isStopped) => checkRest(unchecked, next, isStopped),
        ...{ segments, file, records, damage: damage.all, tornBytes },
        unwritten,
        proven: scan.lastIsProof || scan.end === SEGMENT_HEADER_BYTES,
      };
    } finally {
      if (!keep) await file.close();
    }
  }
  return undefined;
}

interface Unchecked {
  readonly segment: Segment;
  /** Reads the segment once. It resolves with undefined if retention has removed the file. */
  scan(): Promise<Scan | undefined>;
}

function uncheckedSegment(disk: Disk, folder: string, header: SegmentHeader & { name: string }): Unchecked {
  let scanning: Promise<Scan | undefined> | undefined;
  const read = (file: DiskFile): Promise<Scan> => scanSegment(file, header, Number.POSITIVE_INFINITY);
  const scan = (): Promise<Scan | undefined> => {
    scanning ??= during(disk, `${folder}/${header.name}`, read).then(
      (found) => {
        Object.assign(segment, { index: found.index, holes: found.holes, end: found.end, check: undefined });
        return found;
      },
      (error: unknown) => {
        scanning = undefined;
        if (isTardigradeError(error) && error.code === "NOT_FOUND") return undefined;
        throw error;
      },
    );
    return scanning;
  };
  const segment: Segment = { ...header, index: [], holes: [], end: header.bytes, check: scan };
  return { segment, scan };
}

/** `next` is the first segment that the start has checked. */
async function checkRest(
  unchecked: readonly Unchecked[],
  next: { readonly base: number; readonly firstProven: number | undefined },
  isStopped: () => boolean,
): Promise<LogDamage[]> {
  const damage = new DamageReport(false);
  let before: Segment | undefined;
  for (const { segment, scan } of unchecked) {
    const found = isStopped() ? undefined : await scan();
    if (found !== undefined) {
      reached(before, found.firstProven, segment.base, damage);
      reportUnreadable(segment.name, found, found.written, damage);
    }
    before = found && segment;
  }
  reached(before, next.firstProven, next.base, damage);
  return damage.all;
}

/** Everything before the position `synced` should be there. */
function reportUnreadable(segment: string, { holes, end }: Scan, synced: number, damage: DamageReport): void {
  for (const { from, to } of holes) damage.report({ segment, position: from, bytes: to - from });
  if (synced > end) damage.report({ segment, position: end, bytes: synced - end });
}

/** Segment files of a folder, oldest first. */
export function segmentNames(names: readonly string[]): string[] {
  return names.filter((name) => baseOfName(name) !== undefined).sort();
}

/** The log's segments with their headers, damaged ones rebuilt; what is of another log is set aside. */
async function identify(
  disk: Disk,
  folder: string,
  names: readonly string[],
  damage: DamageReport,
): Promise<(SegmentHeader & { readonly name: string })[]> {
  const files: SegmentFile[] = [];
  for (const name of names) {
    const base = baseOfName(name) as number;
    const read = await during(disk, `${folder}/${name}`, async (file) => ({
      sizeBytes: file.sizeBytes(),
      header: await headerOf(file, name),
    }));
    files.push({ ...read, name, base, header: read.header?.base === base ? read.header : undefined });
  }
  const logId = commonId(files) ?? (await idFromBatches(disk, folder, files));
  const found: (SegmentHeader & { readonly name: string })[] = [];
  for (const [number, { name, base, sizeBytes, header }] of files.entries()) {
    const path = `${folder}/${name}`;
    const bytes = Math.min(sizeBytes, (files[number + 1]?.base ?? Number.POSITIVE_INFINITY) - base) & ~7;
    if (header?.logId !== logId) damage.report({ segment: name, position: 0, bytes: SEGMENT_HEADER_BYTES });
    const own = header?.logId === logId ? header : await rebuilt(disk, path, { logId, base, bytes });
    if (own === undefined) {
      await disk.rename(path, `${path}${SET_ASIDE}`);
      continue;
    }
    const before = found.at(-1);
    const expected = before === undefined ? base : before.base + before.bytes;
    if (base > expected)
      damage.report({ segment: segmentName(expected), position: 0, bytes: base - expected });
    if (sizeBytes < own.bytes)
      damage.report({ segment: name, position: sizeBytes, bytes: own.bytes - sizeBytes });
    found.push({ ...own, name });
  }
  return found;
}

async function during<T>(disk: Disk, path: string, work: (file: DiskFile) => Promise<T>): Promise<T> {
  const file = await disk.open(path);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}

/** Throws FORMAT_VERSION for a whole header of another format. */
async function headerOf(file: DiskFile, name: string): Promise<SegmentHeader | undefined> {
  try {
    return decodeSegmentHeader(await file.read(0, SEGMENT_HEADER_BYTES), name);
  } catch (error) {
    if (isTardigradeError(error) && error.code === "LOG_CORRUPT") return undefined;
    throw error;
  }
}

/** The id that most segments have; of as many, the newest. */
function commonId(files: readonly SegmentFile[]): number | undefined {
  const votes = new Map<number, number>();
  for (const { header } of files)
    if (header !== undefined) votes.set(header.logId, (votes.get(header.logId) ?? 0) + 1);
  return [...votes].reverse().sort((a, b) => b[1] - a[1])[0]?.[0];
}

/** Log id from batches, where no header is whole: any batch has it, and others confirm it. */
async function idFromBatches(disk: Disk, folder: string, files: readonly SegmentFile[]): Promise<number> {
  for (const { name, base, sizeBytes } of files) {
    const id = await during(disk, `${folder}/${name}`, async (file) => {
      const bytes = await file.read(SEGMENT_HEADER_BYTES, WINDOW_BYTES);
      for (let at = 0; at + BATCH_HEADER_BYTES <= bytes.length; at += 8) {
        const logId = logIdOf(bytes.subarray(at), { base, position: SEGMENT_HEADER_BYTES + at });
        if (logId === undefined) continue;
        const scan = await scanSegment(file, { logId, base, bytes: sizeBytes }, Number.POSITIVE_INFINITY);
        if (scan.batches > 1 || holdsRecords(bytes.subarray(at))) return logId;
      }
      return undefined;
    });
    if (id !== undefined) return id;
  }
  return 0;
}

/** Whether the lengths of the batch's records add up: all that a batch which is alone can show. */
function holdsRecords(bytes: Uint8Array): boolean {
  const header = decodeBatchHeader(bytes, 0, bytes.length);
  if (header === undefined || header.records === 0) return false;
  try {
    const view = viewOf(bodyOf(bytes, header));
    let at = 0;
    for (let record = 0; record < header.records; record += 1)
      at += RECORD_HEADER_BYTES + view.getUint32(at, true);
    return at <= header.bodyBytes && header.bodyBytes - at < 8;
  } catch (error) {
    // A length leads beyond the body, or a compressed body is damaged.
    if (error instanceof RangeError) return false;
    throw error;
  }
}

/** Restores the header from neighbours and batches; undefined when no batch belongs to the log. */
async function rebuilt(disk: Disk, path: string, header: SegmentHeader): Promise<SegmentHeader | undefined> {
  return during(disk, path, async (file) => {
    const scan = await scanSegment(file, header, Number.POSITIVE_INFINITY);
    if (scan.batches === 0 && scan.written > SEGMENT_HEADER_BYTES) return undefined;
    file.write(0, encodeSegmentHeader(header));
    await file.sync();
    return header;
  });
}

/** The first batch of a segment states how far the one before it reached. */
function reached(
  before: Segment | undefined,
  proven: number | undefined,
  base: number,
  damage: DamageReport,
): void {
  if (before === undefined || proven === undefined) return;
  // Not of a later batch, nor of what stood in a segment that is missing.
  if (proven > base || before.base + before.bytes < base) return;
  const end = before.base + before.end;
  const isKnown = damage.all.some(
    ({ segment, position }) => segment === before.name && position === before.end,
  );
  if (proven > end && !isKnown)
    damage.report({ segment: before.name, position: before.end, bytes: proven - end });
}

/**
 * The last batches may stand in the page cache alone. After a failed sync Linux takes their pages for clean,
 * so that no later sync would write them (LWN, "PostgreSQL's fsync() surprise", 2018), and a process that was
 * started again would build on what a power cut takes away.
 */
async function writeAgain(file: DiskFile, from: number, to: number): Promise<Write[]> {
  const unwritten: Write[] = [];
  for (let position = from; position < to; position += WINDOW_BYTES) {
    const bytes = await file.read(position, Math.min(WINDOW_BYTES, to - position));
    unwritten.push(...tryWrite(file, { position, bytes }));
  }
  return unwritten;
}

async function cut(file: DiskFile, from: number, to: number): Promise<Write[]> {
  const unwritten: Write[] = [];
  for (let position = from; position < to; position += WINDOW_BYTES)
    unwritten.push(
      ...tryWrite(file, { position, bytes: new Uint8Array(Math.min(WINDOW_BYTES, to - position)) }),
    );
  await file.sync();
  return unwritten;
}

/** Returns the write if the disk has no room for it. */
function tryWrite(file: DiskFile, write: Write): Write[] {
  try {
    file.write(write.position, write.bytes);
    return [];
  } catch (error) {
    ignoreFullDisk(error);
    return [write];
  }
}
