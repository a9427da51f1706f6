/**
 * The boot record of firmware/ports/bare/update/record.h, for the first flash and for the virtual board's loader.
 */
import { crc32 } from "../../protocols/crc.ts";
import { type ImageParts, keyBytes } from "../../protocols/manifest.ts";

export const RECORD_BYTES = 256;
/** Byte offsets of its words; an image's are from imageAt(). */
export const RECORD = {
  active: 8,
  trial: 12,
  leave: 16,
  failedSequence: 20,
  failedCode: 24,
  key: 96,
  /** See firmware/system/enrolment.ts. */
  standing: 208,
  secret: 212,
  code: 240,
} as const;
export const CODE_BYTES = RECORD_BYTES - RECORD.code;
export const IMAGE = {
  sequence: 0,
  baseBytes: 4,
  baseCrc: 8,
  appBytes: 12,
  appCrc: 16,
  isFilled: 24,
} as const;
export const imageAt = (slot: number): number => 32 + 32 * slot;

/** Slot 0 is active and confirmed, as sequence 0. */
export function firstBootRecord(key: string, parts: Partial<ImageParts> = {}): Uint8Array<ArrayBuffer> {
  const record = new Uint8Array(RECORD_BYTES);
  const view = new DataView(record.buffer);
  for (const [name, value] of Object.entries({ ...parts, isFilled: 1 }))
    view.setUint32(imageAt(0) + IMAGE[name as keyof typeof IMAGE], value, true);
  record.set(keyBytes(key), RECORD.key);
  view.setUint32(0, crc32(record.subarray(4)), true);
  return record;
}
