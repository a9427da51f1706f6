/**
 * Fills the idle slot while the app runs. A base that the board has already is copied from the active slot;
 * the digest is taken of what the flash then holds. Both go a sector a poll. Each whole sector is noted in
 * the journal, so after a reset the same manifest goes on from there.
 */

import { UPDATE_CHUNK_BYTES, UPDATE_SECTOR_BYTES } from "../../../assembly/codec/limits.generated";
import { isSame } from "../../../assembly/crypto/bytes";
import { KEY_BYTES } from "../../../assembly/crypto/ed25519";
import { sha512Add, sha512End, sha512Start } from "../../../assembly/crypto/sha512";
import { IS_CHECKED } from "../../../assembly/errors/checks";
import { hal_journal_read, hal_journal_write, hal_slot_erase, hal_slot_program, hal_slot_read } from "../hal";
import { updateKeepsTheWayBack, updateWritesErasedPages } from "../invariants";
import {
  activeImage,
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
  TrialTerms,
  trialTerms,
  work,
} from "../update-record";
import { MANIFEST_DIGEST, MANIFEST_NEXT_KEY, Manifest } from "./manifest";
import { spareSave, spareStep } from "./spare";

const JOURNAL_WRITTEN: u32 = 7;

let total: u32 = 0;
let erased: u32 = 0;
let written: u32 = 0;
let hashed: u32 = 0;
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
  hashed = 0;
}

/** All is erased before the first chunk, since the link is deaf meanwhile. */
export function downloadErases(): bool {
  return erased < total;
}

/** False while it has work of its own. */
export function downloadWantsChunk(): bool {
  const next = idleImage();
  const isCopied = written < next.baseBytes && next.baseCrc == activeImage().baseCrc && !distrustsCopy;
  return written < total && !isCopied && !downloadErases();
}

/** Any but the next chunk, whole, is left alone. */
export function downloadChunk(offset: u32, ptr: usize, length: u32): void {
  if (offset != written || length != min<u32>(total - written, UPDATE_CHUNK_BYTES)) return;
  for (let at: u32 = 0; at < length; at += PAGE_BYTES) {
    memory.fill(work() + PAGE, 0xff, PAGE_BYTES);
    memory.copy(work() + PAGE, ptr + at, min(length - at, PAGE_BYTES));
    writePage();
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
  const page = work() + PAGE;
  if (hashed == 0) sha512Start(work() + CRYPTO);
  for (let at: u32 = 0; at < <u32>UPDATE_SECTOR_BYTES && hashed < total; at += PAGE_BYTES) {
    if (written < total) {
      hal_slot_read(idleSlot() ^ 1, written, page);
      writePage();
    } else {
      hal_slot_read(idleSlot(), hashed, page);
      sha512Add(work() + CRYPTO, page, min(total - hashed, PAGE_BYTES));
      hashed += PAGE_BYTES;
    }
  }
  return hashed >= total;
}

/** The hash's memory was used for something else. */
export function downloadHashAgain(): void {
  hashed = 0;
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

function writePage(): void {
  if (IS_CHECKED) {
    checkSlotIsFree();
    updateWritesErasedPages(written < total && written + PAGE_BYTES <= erased);
  }
  hal_slot_program(idleSlot(), written, work() + PAGE);
  written += PAGE_BYTES;
  if (written % UPDATE_SECTOR_BYTES == 0) hal_journal_write(JOURNAL_WRITTEN, written);
}
