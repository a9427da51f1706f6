/** Reads a segment log without its lock and without changing it, also while another process appends. */
import type { Disk } from "../io/seams.ts";
import { notedEnd } from "./end-note.ts";
import { type Recovered, recover, segmentNames } from "./recovery.ts";
import { baseOfName } from "./segment.ts";
import { type LogRecord, SegmentReader } from "./segment-reader.ts";

const PAGE_BYTES = 256 * 1024;

/** Checks the segments from the offset `from` on, as a start does. Returns undefined if there are none. */
export async function examineLog(
  disk: Disk,
  folder: string,
  from = 0,
  to = Number.POSITIVE_INFINITY,
): Promise<Omit<Recovered, "file"> | undefined> {
  const found = await disk.list(folder);
  const all = segmentNames(found);
  const first = all.findLastIndex((name) => (baseOfName(name) as number) <= from);
  const names = all.slice(Math.max(first, 0)).filter((name) => (baseOfName(name) as number) < to);
  const recovered = await recover(unwritten(disk), folder, {
    names,
    syncedEnd: notedEnd(found),
    onDamage: "skip",
  });
  await recovered?.file.close();
  return recovered;
}

/**
 * Yields the records from the offset `from` to about `to`, or to where the log ended at the call, a page at a
 * time.
 */
export async function* readLogFrom(
  disk: Disk,
  folder: string,
  from: number,
  to = Number.POSITIVE_INFINITY,
): AsyncGenerator<LogRecord[]> {
  const { segments = [] } = (await examineLog(disk, folder, from, to)) ?? {};
  const last = segments.at(-1);
  if (last === undefined) return;
  const reader = new SegmentReader({ disk, folder, segments });
  try {
    for (let at = from; at < to;) {
      const { records, next } = await reader.read(at, { bytes: PAGE_BYTES, syncedEnd: last.base + last.end });
      if (records.length === 0) return;
      yield records;
      at = next;
    }
  } finally {
    await reader.close();
  }
}

function unwritten(disk: Disk): Disk {
  return {
    ...disk,
    list: (folder) => disk.list(folder),
    syncFolder: async () => undefined,
    rename: async () => undefined,
    remove: async () => undefined,
    open: async (path) => {
      const file = await disk.open(path);
      return {
        sizeBytes: () => file.sizeBytes(),
        read: (offset, length) => file.read(offset, length),
        write: () => undefined,
        sync: async () => undefined,
        close: () => file.close(),
      };
    },
  };
}
