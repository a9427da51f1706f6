/**
 * Judges a signed manifest (protocols/manifest.ts draws it). The payload is read once its signature holds.
 */
import {
  MAJOR_BYTES,
  MAJOR_MAP,
  MAJOR_TEXT,
  MAJOR_UINT,
  readArgument,
  readerLeft,
  readerStart,
  readHead,
  readSpan,
} from "../../../assembly/codec/cbor";
import { crc32 } from "../../../assembly/codec/crc32";
import {
  NAME_BYTES_MAX,
  UPDATE_ABI_VERSION,
  UPDATE_SECTOR_BYTES,
} from "../../../assembly/codec/limits.generated";
import { isSame, storeWords } from "../../../assembly/crypto/bytes";
import { ed25519Start, ed25519Verify, KEY_BYTES, SIGNATURE_BYTES } from "../../../assembly/crypto/ed25519";
import { DIGEST_BYTES, sha512Add } from "../../../assembly/crypto/sha512";
import {
  UPDATE_ABI,
  UPDATE_BOARD,
  UPDATE_MANIFEST,
  UPDATE_REPLAY,
  UPDATE_REVISION,
  UPDATE_SIGNATURE,
  UPDATE_SIZE,
} from "../../../assembly/errors/codes.generated";
import { hal_identity, hal_slot_bytes } from "../hal";
import {
  activeImage,
  bootRecord,
  CRYPTO,
  KEY,
  OFFERED,
  PAGE,
  PART_APP,
  PART_BASE,
  work,
} from "../update-record";

/** The payload's numbers, each at four times its key. Digest and next key lie behind them. */
@unmanaged
export class Manifest {
  /** Of the whole envelope: it tells one offer from another. */
  crc: u32 = 0;
  abi: u32 = 0;
  sequence: u32 = 0;
  baseBytes: u32 = 0;
  baseCrc: u32 = 0;
  appBytes: u32 = 0;
  appCrc: u32 = 0;
  settleMs: u32 = 0;
  trialMs: u32 = 0;
  isFinal: u32 = 0;
  capabilities: u32 = 0;
}
const NUMBERS: u32 = 10;
export const MANIFEST_DIGEST: usize = 44;
export const MANIFEST_NEXT_KEY: usize = MANIFEST_DIGEST + DIGEST_BYTES;

const ENVELOPE_HEAD_BYTES: u32 = 7;
const SIGNED_HEAD_BYTES: u32 = 17;
const IDENTITY_BOARD: u32 = 0;
const IDENTITY_VERSION: u32 = 2;
/** In the running app's version, "+hw." comes before the hardware revision (protocols/revision.ts). */
const PLUS: u8 = 0x2b;
const REVISION_MARK_BYTES: u32 = 4;

/** 0 with the manifest at OFFERED, or the code that refuses it. */
export function manifestJudge(ptr: usize, length: u32): u32 {
  const heads = work() + PAGE;
  // 18([<<{1: -8}>>, {}, and at +8 ["Signature1", <<{1: -8}>>, h'', of RFC 9052, section 4.4.
  storeWords(heads, 0xa02701a14384d2, 0x74616e6769536a84, 0x2701a14331657275, 0x40);
  if (length < ENVELOPE_HEAD_BYTES || !isSame(ptr, heads, ENVELOPE_HEAD_BYTES)) return UPDATE_MANIFEST;
  const signed = ptr + ENVELOPE_HEAD_BYTES;
  readerStart(signed, length - ENVELOPE_HEAD_BYTES);
  if (readHead() != MAJOR_BYTES) return UPDATE_MANIFEST;
  const payloadBytes = <u32>readArgument();
  const payload = readSpan(readArgument());
  const signature = span(MAJOR_BYTES, SIGNATURE_BYTES);
  if (payload == 0 || signature == 0 || readerLeft() != 0) return UPDATE_MANIFEST;
  const crypto = work() + CRYPTO;
  ed25519Start(crypto, work() + KEY, signature);
  sha512Add(crypto, heads + 8, SIGNED_HEAD_BYTES);
  sha512Add(crypto, signed, <u32>(payload - signed) + payloadBytes);
  if (!ed25519Verify(crypto, work() + KEY, signature)) return UPDATE_SIGNATURE;
  const manifest = changetype<Manifest>(work() + OFFERED);
  manifest.crc = crc32(ptr, length);
  readerStart(payload, payloadBytes);
  const code = readPayload(manifest);
  return code != 0 ? code : judgeNumbers(manifest);
}

/** Keys behind the known ones are a later version's, which raises the ABI if they must be understood. */
function readPayload(manifest: Manifest): u32 {
  const to = changetype<usize>(manifest);
  if (readHead() != MAJOR_MAP) return UPDATE_MANIFEST;
  for (let key: u32 = 1; key <= NUMBERS; key += 1) {
    if (!isHead(MAJOR_UINT, key) || readHead() != MAJOR_UINT || readArgument() >> 32 != 0)
      return UPDATE_MANIFEST;
    store<u32>(to + 4 * key, <u32>readArgument());
    if (manifest.abi != <u32>UPDATE_ABI_VERSION) return UPDATE_ABI;
  }
  const digest = field(NUMBERS + 1, MAJOR_BYTES, DIGEST_BYTES);
  const nextKey = field(NUMBERS + 2, MAJOR_BYTES, KEY_BYTES);
  if (digest == 0 || nextKey == 0) return UPDATE_MANIFEST;
  memory.copy(to + MANIFEST_DIGEST, digest, DIGEST_BYTES);
  memory.copy(to + MANIFEST_NEXT_KEY, nextKey, KEY_BYTES);
  const own = work() + PAGE;
  const ownBytes = hal_identity(IDENTITY_BOARD, own, NAME_BYTES_MAX);
  const board = field(NUMBERS + 3, MAJOR_TEXT, ownBytes);
  return board != 0 && isSame(board, own, ownBytes) ? judgeRevision() : UPDATE_BOARD;
}

/** A board that has no revision yet takes the build of any. */
function judgeRevision(): u32 {
  const version = work() + PAGE;
  const versionBytes = <u32>hal_identity(IDENTITY_VERSION, version, NAME_BYTES_MAX);
  for (let at = REVISION_MARK_BYTES; at < versionBytes; at += 1) {
    if (load<u8>(version + at - REVISION_MARK_BYTES) != PLUS) continue;
    const revision = field(NUMBERS + 4, MAJOR_TEXT, versionBytes - at);
    return revision != 0 && isSame(revision, version + at, versionBytes - at) ? 0 : UPDATE_REVISION;
  }
  return 0;
}

function judgeNumbers(manifest: Manifest): u32 {
  // The floor itself may come again after it was taken back: nothing newer was ever confirmed.
  if (manifest.sequence < bootRecord().floor || manifest.sequence <= activeImage().sequence)
    return UPDATE_REPLAY;
  if (manifest.baseBytes > hal_slot_bytes(PART_BASE) || manifest.baseBytes % UPDATE_SECTOR_BYTES != 0)
    return UPDATE_SIZE;
  return manifest.appBytes == 0 || manifest.appBytes > hal_slot_bytes(PART_APP) ? UPDATE_SIZE : 0;
}

function isHead(major: i32, argument: u32): bool {
  return readHead() == major && readArgument() == <u64>argument;
}
/** Address of a string of just that type and length, else 0. */
function span(major: i32, length: u32): usize {
  return isHead(major, length) ? readSpan(length) : 0;
}
function field(key: u32, major: i32, length: u32): usize {
  return isHead(MAJOR_UINT, key) ? span(major, length) : 0;
}
