/**
 * The boot record as firmware/ports/bare/update/record.h describes it, and the memory that updates work in. That
 * lies behind the retained region, so a base without updates need not have it.
 *
 *   +0 record   +256 a page of flash   +512 manifest offered   +672 crypto
 *
 * While a download writes the image, nothing is hashed, so it borrows that memory:
 *
 *   +672 the page that it builds   +928 a page that it copies from   +1184 the 1,544 bytes of update/unpack.ts
 */
import { ED25519_BYTES } from "../../assembly/crypto/ed25519";
import { hal_keeps_key, hal_record_write, hal_slot_bytes } from "./hal";
import { RETAINED_BASE, retainedBytes } from "./memory";
import { IS_COMPACT } from "./sizes";

export const PAGE_BYTES: u32 = 256;
export const PART_BASE: u32 = 0;
export const PART_APP: u32 = 1;

/** Offsets into the work area. */
const IMAGES: usize = 32;
export const KEY: usize = 96;
export const NEXT_KEY: usize = 128;
const TERMS: usize = 160;
export const DIGEST: usize = 176;
/** The first half of SHA-512, which is as strong as the signature. */
export const KEPT_DIGEST_BYTES: u32 = 32;
/** See ../enrolment.ts. */
export const ENROLMENT: usize = 208;
export const PAGE: usize = 256;
export const OFFERED: usize = 512;
export const CRYPTO: usize = 672;
export const BUILT_PAGE: usize = CRYPTO;
export const SOURCE_PAGE: usize = BUILT_PAGE + PAGE_BYTES;
export const UNPACKING: usize = SOURCE_PAGE + PAGE_BYTES;
export const WORK_BYTES: usize = CRYPTO + ED25519_BYTES;

@unmanaged
export class BootRecord {
  crc: u32 = 0;
  generation: u32 = 0;
  active: u32 = 0;
  trial: u32 = 0;
  leave: u32 = 0;
  failedSequence: u32 = 0;
  failedCode: u32 = 0;
  floor: u32 = 0;
}

@unmanaged
export class SlotImage {
  sequence: u32 = 0;
  baseBytes: u32 = 0;
  baseCrc: u32 = 0;
  appBytes: u32 = 0;
  appCrc: u32 = 0;
  manifestCrc: u32 = 0;
  /** 0 for an empty slot. The loader counts its repairs in the upper 16 bits. */
  isFilled: u32 = 0;
  /** Of the metrics that its app declared when it last ran. */
  metricsCrc: u32 = 0;
}

@unmanaged
export class TrialTerms {
  settleMs: u32 = 0;
  trialMs: u32 = 0;
  isFinal: u32 = 0;
  /** 1 from the offer to the restart: terms, next key, digest and idle image are a verified manifest's. */
  isPending: u32 = 0;
}

/** Constant in a base without updates, whose compiler then drops all of this folder. */
export function takesUpdates(): bool {
  return !IS_COMPACT && hal_slot_bytes(PART_APP) != 0;
}

/** Returns whether the board has a boot record, and the memory of work(). Enrolment needs both. */
export function hasRecord(): bool {
  return takesUpdates() || (!IS_COMPACT && hal_keeps_key() != 0);
}

export function work(): usize {
  return RETAINED_BASE + retainedBytes();
}
export function bootRecord(): BootRecord {
  return changetype<BootRecord>(work());
}
export function trialTerms(): TrialTerms {
  return changetype<TrialTerms>(work() + TERMS);
}
export function idleSlot(): u32 {
  return bootRecord().active ^ 1;
}
export function activeImage(): SlotImage {
  return imageOf(idleSlot() ^ 1);
}
export function idleImage(): SlotImage {
  return imageOf(idleSlot());
}
function imageOf(slot: u32): SlotImage {
  return changetype<SlotImage>(work() + IMAGES + slot * offsetof<SlotImage>());
}
export function recordSave(): void {
  hal_record_write(work());
}
