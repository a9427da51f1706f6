/**
 * Opens a segment log: the truth that everything else in the gateway is projected from. log-writer.ts appends
 * and commits, segment.ts draws the files, recovery.ts says what a start makes of them.
 */

import { DiskSpaceWaiter } from "./disk-space-waiter.ts";
import { notedEnd } from "./end-note.ts";
import { LogWriter } from "./log-writer.ts";
import { recover, type Segment, segmentNames } from "./recovery.ts";
import { SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN, segmentName } from "./segment.ts";
import { LOG_DEFAULTS, type SegmentLog, type SegmentLogOptions } from "./segment-log-types.ts";
import { SPARE_NAME, SpareSegment } from "./spare-segment.ts";

export type { LogState, OpenReport, SegmentLog, SegmentLogOptions } from "./segment-log-types.ts";
export type { LogPage, LogRecord } from "./segment-reader.ts";

/** Readers may have got so much further than the one who tells how far it was synced. */
const LOST_BYTES_MAX = 2 ** 30;

/**
 * Opens the log in a folder, which is made when absent. Rejects with LOG_LOCKED, LOG_CORRUPT, FORMAT_VERSION
 * or a disk error.
 */
export async function openSegmentLog(options: SegmentLogOptions): Promise<SegmentLog> {
  const { disk, folder, onDamage = "refuse", checkedFrom } = options;
  checkOptions(options);
  await disk.makeFolder(folder);
  // Every folder on the way may be new; a log whose folder's name is not on the disk is lost with it.
  for (const above of foldersAbove(folder)) await disk.syncFolder(above);
  const lock = await disk.lock(`${folder}/lock`);
  try {
    const found = await disk.list(folder);
    const syncedEnd = Math.max(options.syncedEnd ?? 0, notedEnd(found));
    if (found.includes(SPARE_NAME)) await disk.remove(`${folder}/${SPARE_NAME}`);
    // A killed process may have named a segment without syncing the folder; what we put in it would go with
    // the name.
    await disk.syncFolder(folder);
    let recovered = await recover(disk, folder, {
      names: segmentNames(found),
      syncedEnd,
      onDamage,
      checkedFrom,
    });
    const last = recovered?.segments.at(-1);
    if (recovered === undefined || last === undefined || last.base + last.end < syncedEnd) {
      await recovered?.file.close();
      await createSegment(options, last, syncedEnd);
      const names = segmentNames(await disk.list(folder));
      const again = await recover(disk, folder, { names, syncedEnd, onDamage, checkedFrom });
      // Behind the new segment, an end that reads as zeros no longer looks like damage.
      recovered = again?.damage.length === 0 ? { ...again, damage: recovered?.damage ?? [] } : again;
    }
    if (recovered === undefined) throw new Error("a log segment disappeared right after it was created");
    const log = new LogWriter(options, recovered, lock);
    if (recovered.tornBytes > 0) {
      options.meter?.count("log_torn_bytes", {}, recovered.tornBytes);
      options.logger?.warn(
        "an incomplete write was removed from the end of the log; no acknowledged data was lost",
        {
          code: "LOG_TORN_TAIL",
          segment: recovered.segments.at(-1)?.name,
          bytes: recovered.tornBytes,
        },
      );
    }
    return log;
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** The first segment, or one behind a log that lost its end: no offset may be given twice. */
async function createSegment(
  options: SegmentLogOptions,
  last: Segment | undefined,
  syncedEnd: number,
): Promise<void> {
  const { disk, folder, clock } = options;
  const next = last === undefined ? 0 : last.base + last.bytes;
  const base = syncedEnd <= next ? next : Math.ceil((syncedEnd + LOST_BYTES_MAX) / 512) * 512;
  const room = new DiskSpaceWaiter({ clock, retryMs: 0, onChange: () => undefined });
  // A disk too full for the first segment is the caller's to hear of, not to wait for.
  room.close();
  const spare = new SpareSegment({ disk, folder, room, onFailure: () => undefined });
  const bytes = options.segmentBytes ?? LOG_DEFAULTS.segmentBytes;
  const file = await spare.take({ base, bytes, logId: last?.logId ?? options.random?.u32() ?? 0 });
  await file.close();
  await disk.rename(spare.path, `${folder}/${segmentName(base)}`);
  await disk.syncFolder(folder);
}

function checkOptions(options: SegmentLogOptions): void {
  const bytes = options.segmentBytes ?? LOG_DEFAULTS.segmentBytes;
  if (bytes % SEGMENT_BYTES_MIN !== 0 || bytes < SEGMENT_BYTES_MIN || bytes > SEGMENT_BYTES_MAX) {
    throw new RangeError(
      `segmentBytes must be a multiple of ${SEGMENT_BYTES_MIN} up to ${SEGMENT_BYTES_MAX}`,
    );
  }
}

function foldersAbove(folder: string): string[] {
  const parts = folder.split("/");
  return parts.map((_, count) => (count === 0 ? "." : parts.slice(0, count).join("/")));
}
