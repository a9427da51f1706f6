/**
 * The spare slot keeps the way back while the board tries a further release. A download overwrites the idle
 * slot, which holds the image before the active one. So that image is first copied here, a sector a poll.
 * If the board then leaves the new release, the active image can still be rolled back.
 *
 * A sector behind the slot keeps the boot record of the time of the copy, which describes the image.
 *
 * The loader does not know this slot. It checks the image's CRC once the image is back in the idle slot. So
 * after a power cut during either copy the active image goes on running, and has no way back.
 */
import { UPDATE_SECTOR_BYTES } from "../../../assembly/codec/limits.generated";
import { isSame } from "../../../assembly/crypto/bytes";
import { hal_slot_erase, hal_slot_program, hal_slot_read } from "../hal";
import {
  activeImage,
  idleImage,
  idleSlot,
  PAGE,
  PAGE_BYTES,
  SlotImage,
  trialTerms,
  work,
} from "../update-record";

const SPARE_SLOT: u32 = 2;
const SPARE_RECORD: u32 = 3;

/** Bytes that are still to be copied. A copy goes from the last sector to the first. */
let uncopied: u32 = 0;

/** Begins to copy the idle image. Call it before the record forgets that image. */
export function spareSave(): void {
  const idle = idleImage();
  if (idle.isFilled == 0) return;
  hal_slot_erase(SPARE_RECORD, 0);
  hal_slot_program(SPARE_RECORD, 0, work());
  uncopied = idle.baseBytes + idle.appBytes;
}

/** Returns whether the spare slot holds the image before the active one. */
export function spareFits(): bool {
  hal_slot_read(SPARE_RECORD, 0, work() + PAGE);
  const active = changetype<usize>(activeImage());
  return isSame(active + PAGE, active, offsetof<SlotImage>("isFilled"));
}

/** Begins to copy the image back. Call it right after spareFits() returned true, and then restart. */
export function spareRestore(): void {
  const idle = idleImage();
  memory.copy(changetype<usize>(idle), changetype<usize>(idle) + PAGE, offsetof<SlotImage>());
  trialTerms().isPending = 0;
  // While the image is still being saved, the idle slot is untouched.
  uncopied = uncopied == 0 ? idle.baseBytes + idle.appBytes : 0;
  // A damaged copy must be tried only once, since each try restarts the board.
  hal_slot_erase(SPARE_RECORD, 0);
}

/** Copies one sector. Returns false when nothing was left to copy. */
export function spareStep(): bool {
  if (uncopied == 0) return false;
  const start = (uncopied - 1) & ~(UPDATE_SECTOR_BYTES - 1);
  const idle = idleSlot();
  const to = idleImage().isFilled != 0 ? idle : SPARE_SLOT;
  const page = work() + PAGE;
  uncopied = start;
  hal_slot_erase(to, start);
  for (let at = start; at != start + UPDATE_SECTOR_BYTES; at += PAGE_BYTES) {
    hal_slot_read(to ^ SPARE_SLOT ^ idle, at, page);
    hal_slot_program(to, at, page);
  }
  return true;
}
