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
 *
 * On flash that is written once (units.ts), each of a sector's four words has a unit of its own. A record is written
 * from its first unit to its last, and one more unit follows it, which retires it unless it is all ones. A sector keeps
 * its magic until the erase, which would have to spare its head and clear all of its mark to bring it back.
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
import { inWholeUnits, isUnitBlank, isWrittenOnce, programUnits, stepBytes } from "./units";

export const SECTOR_BYTES: u32 = 4096;
export const RECORD_HEAD_BYTES: u32 = 8;
/** No record is at this offset. */
export const NO_RECORD: u32 = 0;

const MAGIC: u32 = 0x31474f4c;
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
        if (!this.isBlank(releaseMarkOf(sector))) break;
        this.tail = sector;
        this.used = age + 1;
      }
      sector = (sector == 0 ? this.bytes : sector) - SECTOR_BYTES;
    }
    this.end = this.seek(this.head + sectorHeadBytes());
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
    return this.recordFrom(sector + sectorHeadBytes());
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
    if (isWrittenOnce()) return !this.isBlank(this.endOf(record) - stepBytes());
    return this.word(record + 4) < NOT_RETIRED;
  }
  /** Returns whether the record's last step was begun. One that is not intact all the same is damaged. */
  hasCheck(record: u32): bool {
    // The last bytes of a payload may be all ones.
    if (isWrittenOnce()) return !this.isBlank(this.endOf(record) - 2 * stepBytes()) || this.isIntact(record);
    return (this.word(record + 4) | NOT_RETIRED) != BLANK;
  }
  isIntact(record: u32): bool {
    const end = isWrittenOnce() ? record + RECORD_HEAD_BYTES + this.lengthOf(record) : this.endOf(record);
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
    if (isWrittenOnce()) this.mark(this.endOf(record) - stepBytes());
    else this.program(record + 4, ~NOT_RETIRED);
  }

  fits(length: u32): bool {
    return this.used > 0 && this.end + recordBytes(length) < this.head + SECTOR_BYTES;
  }
  /** Writes a record that fits. Returns false if the flash does not hold it afterwards. */
  append(kind: u32, payload: usize, length: u32): bool {
    if (IS_CHECKED) flashRecordFits(this.fits(length) && length <= PAYLOAD_BYTES_MAX && kind < 16);
    const record = this.end;
    const isWritten = this.write(record, kind, payload, length);
    // A worn sector gets no further record.
    this.end = isWritten ? this.endOf(record) : this.head + SECTOR_BYTES;
    if (IS_CHECKED) this.check();
    return isWritten;
  }
  /** Writes a record into blank flash, and reads it back. */
  write(record: u32, kind: u32, payload: usize, length: u32): bool {
    const label = (kind << 12) | length;
    const labels = label | (~label << 16);
    if (isWrittenOnce()) {
      const head = ((<u64>checkOf(crc32Update(0, payload, length))) << 32) | labels;
      programUnits(this.area, record, head, RECORD_HEAD_BYTES, payload, length);
    } else {
      this.program(record, labels);
      hal_data_program(this.area, record + RECORD_HEAD_BYTES, payload, length);
      this.program(record + 4, checkOf(crc32Update(0, payload, length)));
    }
    return this.isRecord(record) && this.isIntact(record) && !this.isRetired(record);
  }
  /** Erases a free sector, and makes it the head. Nothing fits into it if that has failed. */
  grow(): void {
    if (IS_CHECKED) flashErasesOnlyFreeSectors(this.freeSectors > 0);
    const sector = this.after(this.head);
    this.erase(sector);
    this.generation += 1;
    this.writeHead(sector, this.generation);
    this.head = sector;
    this.used += 1;
    const isSound = this.generationOf(sector) == this.generation && this.isBlank(releaseMarkOf(sector));
    this.end = sector + (isSound ? sectorHeadBytes() : SECTOR_BYTES);
    if (IS_CHECKED) this.check();
  }
  writeHead(sector: u32, generation: u32): void {
    this.program(sector + stepBytes(), generation);
    this.program(sector + 2 * stepBytes(), ~generation);
    this.program(sector, MAGIC);
  }
  /** Erases a sector that is not in use. */
  erase(sector: u32): void {
    if (!isWrittenOnce() && this.word(sector) == MAGIC) this.program(sector, 0);
    hal_data_erase(this.area, sector);
  }
  /** Gives up the oldest sector with all its records. */
  release(): void {
    if (IS_CHECKED) flashReleasesOnlyUsedSectors(this.used > 0);
    this.mark(releaseMarkOf(this.tail));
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
    flashLogIsARing(this.end >= this.head + sectorHeadBytes() && this.end <= this.head + SECTOR_BYTES);
  }
  private recordFrom(offset: u32): u32 {
    let sector = sectorOf(offset);
    let at = this.seek(offset);
    while (!this.isRecord(at)) {
      if (sector == this.head) return NO_RECORD;
      sector = this.after(sector);
      at = this.seek(sector + sectorHeadBytes());
    }
    return at;
  }
  /** Steps over torn lengths, up to a record, blank flash or the end of the sector. */
  private seek(offset: u32): u32 {
    let at = offset;
    while (roomAt(at) > recordBytes(0) && !this.isRecord(at) && !this.isBlank(at)) at += stepBytes();
    return at;
  }
  private isRecord(at: u32): bool {
    if (roomAt(at) <= RECORD_HEAD_BYTES) return false;
    const word = this.word(at);
    const length = word & 0xfff;
    const isPair = ((word ^ (word >> 16)) & 0xffff) == 0xffff;
    return isPair && length <= PAYLOAD_BYTES_MAX && recordBytes(length) < roomAt(at);
  }
  private endOf(record: u32): u32 {
    return record + recordBytes(this.lengthOf(record));
  }
  private after(sector: u32): u32 {
    return sector + SECTOR_BYTES == this.bytes ? 0 : sector + SECTOR_BYTES;
  }
  /** Returns 0 for a sector without an intact head. */
  private generationOf(sector: u32): u32 {
    if (this.word(sector) != MAGIC) return 0;
    const generation = this.word(sector + stepBytes());
    return generation == ~this.word(sector + 2 * stepBytes()) ? generation : 0;
  }
  word(at: u32): u32 {
    const word = flashMemory(WORDS);
    hal_data_read(this.area, at, word, 4);
    return load<u32>(word);
  }
  isBlank(at: u32): bool {
    return isWrittenOnce() ? isUnitBlank(this.area, at) : this.word(at) == BLANK;
  }
  /** Makes sure that a word is not blank. */
  mark(at: u32): void {
    if (!isWrittenOnce() || this.isBlank(at)) this.program(at, 0);
  }
  program(at: u32, value: u32): void {
    if (isWrittenOnce()) return programUnits(this.area, at, value, 4, 0, 0);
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

/** Returns how much flash a record with such a payload takes. */
export function recordBytes(length: u32): u32 {
  const bytes = RECORD_HEAD_BYTES + length;
  return isWrittenOnce() ? inWholeUnits(bytes) + stepBytes() : bytes;
}

export function sectorHeadBytes(): u32 {
  return 4 * stepBytes();
}

function releaseMarkOf(sector: u32): u32 {
  return sector + 3 * stepBytes();
}

function roomAt(offset: u32): u32 {
  return SECTOR_BYTES - (offset & (SECTOR_BYTES - 1));
}

/** One bit is always 0, so that blank flash is never a valid check. */
function checkOf(crc: u32): u32 {
  return (crc & ~1) | NOT_RETIRED;
}
