/**
 * The key-value storage of a board with little flash has only two sectors, so its log cannot be a ring. Only the
 * newer sector counts. When that is full, the other one is erased, gets the current values, and gets its head last. A
 * power cut therefore leaves one complete sector, however often it comes.
 */
import { built } from "../build";
import { AREA_VALUES, PAYLOAD_BYTES_MAX } from "../flash-area";
import { hal_data_bytes } from "../hal";
import { FlashLog, NO_RECORD, recordBytes, SECTOR_BYTES, sectorHeadBytes } from "./log";
import { isWrittenOnce } from "./units";

export function isPair(): bool {
  return isWrittenOnce() && hal_data_bytes(AREA_VALUES) == 2 * SECTOR_BYTES;
}

/** Forgets the older sector of a log that has just been opened. */
export function pairOpened(log: FlashLog): void {
  if (log.used < 2) return;
  log.tail = log.head;
  log.used = 1;
}

/** Moves the values into the other sector. If the flash fails, the present sector still counts. */
export function pairSwap(log: FlashLog): void {
  const into = log.head ^ SECTOR_BYTES;
  log.erase(into);
  let end = into + sectorHeadBytes();
  for (let record = log.first(); record != NO_RECORD; record = log.next(record)) {
    if (log.isRetired(record) || !log.isIntact(record)) continue;
    const length = log.read(record, built(), PAYLOAD_BYTES_MAX);
    if (!log.write(end, 0, built(), length)) return;
    end += recordBytes(length);
  }
  log.writeHead(into, log.generation + 1);
  log.open(AREA_VALUES);
  pairOpened(log);
}
