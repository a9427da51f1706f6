/**
 * Fills the idle slot while the app runs. A plain chunk brings bytes of the image. A packed chunk also says what to
 * copy, from the running image or from the new one. The board copies a base that it has without being told. The
 * digest is taken of what the flash then holds, so no chunk needs to be trusted.
 *
 * Long work goes a sector a poll. Each whole sector is noted in the journal, so after a reset the same manifest goes
 * on from there.
 */

import {
  UPDATE_CHUNK_BYTES,
  UPDATE_SECTOR_BYTES,
  UPDATE_UNPACKED_BYTES_MAX,
} from "../../../assembly/codec/limits.generated";
import { isSame } from "../../../assembly/crypto/bytes";
import { KEY_BYTES } from "../../../assembly/crypto/ed25519";
import { sha512Add, sha512End, sha512Start } from "../../../assembly/crypto/sha512";
import { IS_CHECKED } from "../../../assembly/errors/checks";
import { hal_journal_read, hal_journal_write, hal_slot_erase, hal_slot_program, hal_slot_read } from "../hal";
import { updateKeepsTheWayBack, updateWritesErasedPages } from "../invariants";
import {
  activeImage,
  BUILT_PAGE,
  bootRecord,
  CRYPTO,
  DIGEST,
  idleImage,
  idleSlot,
  KEPT_DIGEST_BYTES,
  NEXT_KEY,
  OFFERED,
  PAGE,
  PAGE_BYTES,
  recordSave,
  SlotImage,
  SOURCE_PAGE,
  TrialTerms,
  trialTerms,
  work,
} from "../update-record";
import { MANIFEST_DIGEST, MANIFEST_NEXT_KEY, Manifest } from "./manifest";
import { spareSave, spareStep } from "./spare";
import {
  BYTE,
  COPY,
  END,
  unpackAnew,
  unpackByte,
  unpackDistance,
  unpackKind,
  unpackLength,
  unpackStart,
} from "./unpack";

const JOURNAL_WRITTEN: u32 = 7;
const NO_PAGE: u32 = u32.MAX_VALUE;

let total: u32 = 0;
let erased: u32 = 0;
let written: u32 = 0;
let hashed: u32 = 0;
/** The copy that is under way: the bytes that it still has to write, and how far back their source lies. */
let uncopied: u32 = 0;
let distance: u32 = 0;
/** The page that SOURCE_PAGE holds, as its offset plus its slot. */
let sourcePage: u32 = NO_PAGE;
/** A packed chunk builds on those before it, back to a first one. */
let canUnpack: bool = false;
/** After a wrong digest, for which the active slot may be to blame. */
let distrustsCopy: bool = false;

export function downloadOffset(): u32 {
  return written;
}

/** Takes the manifest at OFFERED into the record. The image before the active one moves to the spare slot. */
export function downloadAccept(): void {
  const manifest = work() + OFFERED;
  const image = idleImage();
  const terms = trialTerms();
  spareSave();
  hal_journal_write(JOURNAL_WRITTEN, 0);
  memory.copy(
    changetype<usize>(image),
    manifest + offsetof<Manifest>("sequence"),
    offsetof<SlotImage>("manifestCrc"),
  );
  memory.copy(
    changetype<usize>(terms),
    manifest + offsetof<Manifest>("settleMs"),
    offsetof<TrialTerms>("isPending"),
  );
  memory.copy(work() + DIGEST, manifest + MANIFEST_DIGEST, KEPT_DIGEST_BYTES);
  memory.copy(work() + NEXT_KEY, manifest + MANIFEST_NEXT_KEY, KEY_BYTES);
  image.manifestCrc = changetype<Manifest>(manifest).crc;
  image.isFilled = 0;
  terms.isPending = 1;
  bootRecord().failedCode = 0;
  recordSave();
}

/** Begins or resumes what the record says. */
export function downloadBegin(): void {
  total = idleImage().baseBytes + idleImage().appBytes;
  written = <u32>hal_journal_read(JOURNAL_WRITTEN);
  erased = written;
  downloadRewind();
}

/** Goes back to what the flash holds. Call it when the memory of CRYPTO is used for something else. */
export function downloadRewind(): void {
  const next = idleImage();
  if (written < total) written -= written % PAGE_BYTES;
  hashed = 0;
  canUnpack = false;
  sourcePage = NO_PAGE;
  const hasBase = written < next.baseBytes && next.baseCrc == activeImage().baseCrc && !distrustsCopy;
  uncopied = hasBase ? next.baseBytes - written : 0;
  distance = runningBytes();
}

/** All is erased before the first chunk, since the link is deaf meanwhile. */
export function downloadErases(): bool {
  return erased < total;
}

/** False while it has work of its own. */
export function downloadWantsChunk(): bool {
  return written < total && uncopied == 0 && !downloadErases();
}

/** Any but the next chunk, whole, is left alone. */
export function downloadChunk(offset: u32, ptr: usize, length: u32): void {
  if (offset != written || length != min<u32>(total - written, UPDATE_CHUNK_BYTES)) return;
  for (let at: u32 = 0; at < length; at += 1) write(load<u8>(ptr + at));
}

/** The last step of a chunk may copy any amount, so downloadStep() carries it out. */
export function downloadPackedChunk(offset: u32, ptr: usize, length: u32, isFirst: bool): void {
  if (offset != written || !(canUnpack || isFirst)) return;
  if (isFirst) {
    unpackAnew();
    distance = 1;
    canUnpack = true;
  }
  unpackStart(ptr, length);
  while (true) {
    const at = written + uncopied;
    const kind = unpackKind(at & 1);
    if (kind == END || at == total || at - offset > <u32>UPDATE_UNPACKED_BYTES_MAX) return;
    while (uncopied != 0) copyByte();
    if (kind == COPY) distance = unpackDistance();
    if (kind == BYTE) write(unpackByte(at & 1));
    else uncopied = min(unpackLength(at & 1), total - at);
  }
}

/** Erases, copies or hashes a sector. True when all is hashed. */
export function downloadStep(): bool {
  if (downloadErases()) {
    if (spareStep()) return false;
    if (IS_CHECKED) checkSlotIsFree();
    hal_slot_erase(idleSlot(), erased);
    erased += UPDATE_SECTOR_BYTES;
    return false;
  }
  if (written < total) {
    for (let left = min<u32>(uncopied, UPDATE_SECTOR_BYTES); left != 0; left -= 1) copyByte();
    return false;
  }
  const page = work() + PAGE;
  if (hashed == 0) sha512Start(work() + CRYPTO);
  for (let at: u32 = 0; at < <u32>UPDATE_SECTOR_BYTES && hashed < total; at += PAGE_BYTES) {
    hal_slot_read(idleSlot(), hashed, page);
    sha512Add(work() + CRYPTO, page, min(total - hashed, PAGE_BYTES));
    hashed += PAGE_BYTES;
  }
  return hashed >= total;
}

/** Whether the slot holds what was signed. If not, the next try begins anew. */
export function downloadEnd(): bool {
  if (isSame(sha512End(work() + CRYPTO), work() + DIGEST, KEPT_DIGEST_BYTES)) return true;
  distrustsCopy = true;
  hal_journal_write(JOURNAL_WRITTEN, 0);
  return false;
}

function checkSlotIsFree(): void {
  updateKeepsTheWayBack(bootRecord().trial == 0 && idleImage().isFilled == 0);
}

function runningBytes(): u32 {
  return activeImage().baseBytes + activeImage().appBytes;
}

/** The running image counts as lying right before the new one. A source before both gives a wrong byte. */
function copyByte(): void {
  const isRunning = distance > written;
  const source = isRunning
    ? written + runningBytes() - min(distance, written + runningBytes())
    : written - distance;
  const start = source - (source % PAGE_BYTES);
  const slot = idleSlot() ^ (isRunning ? 1 : 0);
  const isInFlash = isRunning || start + PAGE_BYTES <= written;
  if (isInFlash && sourcePage != start + slot) {
    sourcePage = start + slot;
    hal_slot_read(slot, start, work() + SOURCE_PAGE);
  }
  uncopied -= 1;
  write(load<u8>(work() + (isInFlash ? SOURCE_PAGE : BUILT_PAGE) + source - start));
}

function write(byte: u32): void {
  const page = work() + BUILT_PAGE;
  const filled = (written % PAGE_BYTES) + 1;
  store<u8>(page + filled - 1, <u8>byte);
  written += 1;
  if (filled != PAGE_BYTES && written != total) return;
  if (IS_CHECKED) {
    checkSlotIsFree();
    updateWritesErasedPages(written <= total && written <= erased);
  }
  memory.fill(page + filled, 0xff, PAGE_BYTES - filled);
  hal_slot_program(idleSlot(), written - filled, page);
  if (written % UPDATE_SECTOR_BYTES == 0) hal_journal_write(JOURNAL_WRITTEN, written);
}
