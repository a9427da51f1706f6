/**
 * A log of records in a ring of NOR flash sectors. The sectors are used in turn, so they wear evenly.
 *
 *   sector  +0 magic u32   +4 generation u32   +8 its complement   +12 released unless all ones   +16 records
 *   record  +0 kind << 12 | length, u16   +2 its complement   +4 check, 24 bits   +7 retired, unless all ones
 *           +8 payload
 *
 * A power cut can leave any part of an operation's bits unchanged. A number and its complement then no longer
 * match, because programming only clears bits. A record is written in three steps: its length, its payload,
 * and its check. A reader can therefore step over whatever a cut has left. A sector loses its magic before it
 * is erased, so that half an erase cannot bring retired records back.
 */
import { crc32Update } from "../../../assembly/codec/crc32";
import { IS_CHECKED } from "../../../assembly/errors/checks";
import { flashMemory, LOGS, PAYLOAD_BYTES_MAX, WORDS } from "../flash-area";
import { hal_data_bytes, hal_data_erase, hal_data_program, hal_data_read } from "../hal";
import {
  flashErasesOnlyFreeSectors,
  flashLogIsARing,
  flashRecordFits,
  flashReleasesOnlyUsedSectors,
} from "../invariants";

export const SECTOR_BYTES: u32 = 4096;
export const RECORD_HEAD_BYTES: u32 = 8;
/** No record is at this offset. */
export const NO_RECORD: u32 = 0;

const MAGIC: u32 = 0x31474f4c;
const SECTOR_HEAD_BYTES: u32 = 16;
const RELEASED_AT: u32 = 12;
const BLANK: u32 = u32.MAX_VALUE;
const NOT_RETIRED: u32 = 0xff00_0000;
const CHUNK_BYTES: u32 = 64;

/** Sectors and records are named by their offsets in the area. */
@unmanaged
export class FlashLog {
  area: u32 = 0;
  bytes: u32 = 0;
  /** The oldest and the newest sector in use, and how many sectors are in use. */
  tail: u32 = 0;
  head: u32 = 0;
  used: u32 = 0;
  generation: u32 = 0;
  /** Where the next record goes. */
  end: u32 = 0;

  /** Finds the sectors that are in use. It writes nothing. */
  open(area: u32): void {
    this.area = area;
    this.bytes = hal_data_bytes(area);
    this.generation = 0;
    this.head = this.bytes - SECTOR_BYTES;
    for (let sector: u32 = 0; sector < this.bytes; sector += SECTOR_BYTES) {
      const generation = this.generationOf(sector);
      if (generation <= this.generation) continue;
      this.generation = generation;
      this.head = sector;
    }
    this.used = 0;
    this.tail = this.after(this.head);
    let sector = this.head;
    for (let age: u32 = 0; age < min(this.generation, this.bytes / SECTOR_BYTES); age += 1) {
      // A sector with a damaged head does not hide the older ones.
      if (this.generationOf(sector) == this.generation - age) {
        if (this.word(sector + RELEASED_AT) != BLANK) break;
        this.tail = sector;
        this.used = age + 1;
      }
      sector = (sector == 0 ? this.bytes : sector) - SECTOR_BYTES;
    }
    this.end = this.seek(this.head + SECTOR_HEAD_BYTES);
    while (this.isRecord(this.end)) this.end = this.seek(this.endOf(this.end));
    if (IS_CHECKED) this.check();
  }

  get freeSectors(): u32 {
    return this.bytes / SECTOR_BYTES - this.used;
  }

  /** Returns the oldest record, which may be torn or retired. */
  first(): u32 {
    return this.used == 0 ? NO_RECORD : this.firstIn(this.tail);
  }
  /** Returns the first record of a sector, or of a later one. */
  firstIn(sector: u32): u32 {
    return this.recordFrom(sector + SECTOR_HEAD_BYTES);
  }
  next(record: u32): u32 {
    return this.recordFrom(this.endOf(record));
  }

  kindOf(record: u32): u32 {
    return (this.word(record) >> 12) & 15;
  }
  lengthOf(record: u32): u32 {
    return this.word(record) & 0xfff;
  }
  isRetired(record: u32): bool {
    return this.word(record + 4) < NOT_RETIRED;
  }
  /** Returns whether the record's last step was begun. One that is not intact all the same is damaged. */
  hasCheck(record: u32): bool {
    return (this.word(record + 4) | NOT_RETIRED) != BLANK;
  }
  isIntact(record: u32): bool {
    const end = this.endOf(record);
    const chunk = flashMemory(WORDS);
    let crc: u32 = 0;
    for (let at = record + RECORD_HEAD_BYTES; at < end; at += CHUNK_BYTES) {
      const length = min(CHUNK_BYTES, end - at);
      hal_data_read(this.area, at, chunk, length);
      crc = crc32Update(crc, chunk, length);
    }
    return (this.word(record + 4) | NOT_RETIRED) == checkOf(crc);
  }
  /** Copies at most `capacity` bytes of the payload, and returns their count. */
  read(record: u32, to: usize, capacity: u32): u32 {
    const length = min(this.lengthOf(record), capacity);
    hal_data_read(this.area, record + RECORD_HEAD_BYTES, to, length);
    return length;
  }
  retire(record: u32): void {
    this.program(record + 4, ~NOT_RETIRED);
  }

  fits(length: u32): bool {
    return this.used > 0 && this.end + RECORD_HEAD_BYTES + length < this.head + SECTOR_BYTES;
  }
  /** Writes a record that fits. Returns false if the flash does not hold it afterwards. */
  append(kind: u32, payload: usize, length: u32): bool {
    if (IS_CHECKED) flashRecordFits(this.fits(length) && length <= PAYLOAD_BYTES_MAX && kind < 16);
    const record = this.end;
    const label = (kind << 12) | length;
    this.program(record, label | (~label << 16));
    hal_data_program(this.area, record + RECORD_HEAD_BYTES, payload, length);
    this.program(record + 4, checkOf(crc32Update(0, payload, length)));
    const isWritten = this.isRecord(record) && this.isIntact(record) && !this.isRetired(record);
    // A worn sector gets no further record.
    this.end = isWritten ? this.endOf(record) : this.head + SECTOR_BYTES;
    if (IS_CHECKED) this.check();
    return isWritten;
  }
  /** Erases a free sector, and makes it the head. Nothing fits into it if that has failed. */
  grow(): void {
    if (IS_CHECKED) flashErasesOnlyFreeSectors(this.freeSectors > 0);
    const sector = this.after(this.head);
    this.erase(sector);
    this.generation += 1;
    this.program(sector + 4, this.generation);
    this.program(sector + 8, ~this.generation);
    this.program(sector, MAGIC);
    this.head = sector;
    this.used += 1;
    const isSound = this.generationOf(sector) == this.generation && this.word(sector + RELEASED_AT) == BLANK;
    this.end = sector + (isSound ? SECTOR_HEAD_BYTES : SECTOR_BYTES);
    if (IS_CHECKED) this.check();
  }
  /** Erases a sector that is not in use. */
  erase(sector: u32): void {
    if (this.word(sector) == MAGIC) this.program(sector, 0);
    hal_data_erase(this.area, sector);
  }
  /** Gives up the oldest sector with all its records. */
  release(): void {
    if (IS_CHECKED) flashReleasesOnlyUsedSectors(this.used > 0);
    this.program(this.tail + RELEASED_AT, 0);
    this.tail = this.after(this.tail);
    this.used -= 1;
    if (IS_CHECKED) this.check();
  }
  isInTail(record: u32): bool {
    return record != NO_RECORD && sectorOf(record) == this.tail;
  }

  private check(): void {
    const usedBytes = this.used * SECTOR_BYTES;
    flashLogIsARing(usedBytes <= this.bytes && (this.tail + usedBytes) % this.bytes == this.after(this.head));
    flashLogIsARing(this.end >= this.head + SECTOR_HEAD_BYTES && this.end <= this.head + SECTOR_BYTES);
  }
  private recordFrom(offset: u32): u32 {
    let sector = sectorOf(offset);
    let at = this.seek(offset);
    while (!this.isRecord(at)) {
      if (sector == this.head) return NO_RECORD;
      sector = this.after(sector);
      at = this.seek(sector + SECTOR_HEAD_BYTES);
    }
    return at;
  }
  /** Steps over torn lengths, up to a record, blank flash or the end of the sector. */
  private seek(offset: u32): u32 {
    let at = offset;
    while (roomAt(at) > RECORD_HEAD_BYTES && !this.isRecord(at) && this.word(at) != BLANK) at += 4;
    return at;
  }
  private isRecord(at: u32): bool {
    if (roomAt(at) <= RECORD_HEAD_BYTES) return false;
    const word = this.word(at);
    const length = word & 0xfff;
    const isPair = ((word ^ (word >> 16)) & 0xffff) == 0xffff;
    return isPair && length <= PAYLOAD_BYTES_MAX && RECORD_HEAD_BYTES + length < roomAt(at);
  }
  private endOf(record: u32): u32 {
    return record + RECORD_HEAD_BYTES + this.lengthOf(record);
  }
  private after(sector: u32): u32 {
    return sector + SECTOR_BYTES == this.bytes ? 0 : sector + SECTOR_BYTES;
  }
  /** Returns 0 for a sector without an intact head. */
  private generationOf(sector: u32): u32 {
    if (this.word(sector) != MAGIC) return 0;
    const generation = this.word(sector + 4);
    return generation == ~this.word(sector + 8) ? generation : 0;
  }
  word(at: u32): u32 {
    const word = flashMemory(WORDS);
    hal_data_read(this.area, at, word, 4);
    return load<u32>(word);
  }
  program(at: u32, value: u32): void {
    const word = flashMemory(WORDS);
    store<u32>(word, value);
    hal_data_program(this.area, at, word, 4);
  }
}

export function logOf(area: u32): FlashLog {
  return changetype<FlashLog>(flashMemory(LOGS + area * offsetof<FlashLog>()));
}

export function sectorOf(offset: u32): u32 {
  return offset & ~(SECTOR_BYTES - 1);
}

function roomAt(offset: u32): u32 {
  return SECTOR_BYTES - (offset & (SECTOR_BYTES - 1));
}

/** One bit is always 0, so that blank flash is never a valid check. */
function checkOf(crc: u32): u32 {
  return (crc & ~1) | NOT_RETIRED;
}
