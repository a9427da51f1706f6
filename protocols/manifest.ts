/**
 * The manifest of an update: what an author signs, and a board checks before it takes a byte of the image. It
 * has the elements of SUIT's information model (RFC 9124), not SUIT's encoding, in a COSE_Sign1 (RFC 9052):
 *
 *   18([ <<{1: -8}>>, {}, <<payload>>, signature ])       EdDSA, nothing unprotected; no other form is taken
 *   payload   {1 to 10: NUMBERS, 11: digest, 12: nextKey, 13: board, 14: revision, if the app has any}
 *
 * The board's side is firmware/system/update/manifest.ts.
 */

import { hexOf } from "./bytes.ts";
import { MAJOR, Reader, Writer } from "./cbor.ts";
import { crc32 } from "./crc.ts";
import { TardigradeError } from "./error.ts";
import type { BuildNeeds } from "./release-needs.ts";
import { type Capability, LIMITS } from "./table.ts";

export const RELEASE_BYTES_MAX = 4 * 1024 * 1024;

/** Sizes, and the CRCs that the loader checks at each boot. A virtual board's image has no base. */
export interface ImageParts {
  readonly baseBytes: number;
  readonly baseCrc: number;
  readonly appBytes: number;
  readonly appCrc: number;
}

export interface UpdateManifest extends ImageParts {
  readonly abi: number;
  /** Higher with each release. */
  readonly sequence: number;
  /** The app must be healthy for `settleMs` within `trialMs` of its boot. */
  readonly settleMs: number;
  readonly trialMs: number;
  /** 1: once it is confirmed, the board forgets the image before. */
  readonly isFinal: number;
  /** Bit set of CAPABILITIES. */
  readonly capabilities: number;
  /** SHA-512 of the image. */
  readonly digest: Uint8Array;
  /** The key that the board trusts once it has confirmed: the signer's, unless that is being replaced. */
  readonly nextKey: Uint8Array;
  readonly board: string;
  /** A board that has a hardware revision takes only a manifest with the same. */
  readonly revision?: string | undefined;
}

/** What a release says of itself. Keys are public ones, as 64 hexadecimal digits. */
export interface ReleaseInfo {
  readonly name: string;
  readonly version: string;
  readonly sequence: number;
  readonly capabilities: readonly Capability[];
  readonly boards: readonly string[];
  readonly key: string;
  readonly nextKey: string;
  readonly isFinal: boolean;
  /** What each of its builds needs. Stored releases of 0.6.0 and before do not say it. */
  readonly needs?: readonly BuildNeeds[];
}

/** What a release has for one kind of board. */
export interface PreparedUpdate {
  readonly board: string;
  readonly sequence: number;
  readonly manifest: Uint8Array;
  readonly image: Uint8Array;
  /** If the image is only an app, the base on the board must speak at least this minor version of the protocol. */
  readonly baseMinorMin?: number;
  /** Without this, the image travels as it is. */
  readonly packing?: Packing;
}

/** Tells the image in a board's running slot from others. Both are 0 for an app that was flashed outside the slots. */
export type ImageCrcs = Pick<ImageParts, "baseCrc" | "appCrc">;

/** What a board runs, and the files of the releases that may have that image. */
export interface RunningImage {
  readonly image: ImageCrcs;
  readonly revision?: string | undefined;
  readonly files: readonly Uint8Array[];
}

/**
 * The parts of an image that a board can copy, in their order. Each has three numbers: its offset, its length, and
 * the distance back to its source. All other bytes travel.
 */
export type Copies = Int32Array;

/** How an image travels in few bytes. */
export interface Packing {
  readonly copies: Copies;
  /** The image that a board must run for these copies. Without it, they are all from the new image itself. */
  readonly from?: ImageCrcs;
  /** The bytes of all chunks, if nothing interrupts the transfer. */
  readonly bytes: number;
}

const NUMBERS = [
  ...(["abi", "sequence", "baseBytes", "baseCrc", "appBytes", "appCrc"] as const),
  ...(["settleMs", "trialMs", "isFinal", "capabilities"] as const),
];
const TAG_SIGN1 = 18;
const PROTECTED = Uint8Array.of(0xa1, 0x01, 0x27);
const ENVELOPE_HEAD_BYTES = 7;
const U32_MAX = 0xffff_ffff;
const BYTES_MAX = LIMITS.UPDATE_CHUNK_BYTES;

export function signManifest(manifest: UpdateManifest, sign: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  const writer = new Writer(BYTES_MAX);
  const values = [
    ...NUMBERS.map((name) => manifest[name]),
    manifest.digest,
    manifest.nextKey,
    manifest.board,
    ...(manifest.revision === undefined ? [] : [manifest.revision]),
  ];
  writer.head(MAJOR.map, values.length);
  for (const [index, value] of values.entries()) {
    writer.int(index + 1);
    if (value instanceof Uint8Array) writer.bytes(value);
    else writer.value(value);
  }
  const payload = writer.take();
  return envelopeOf(payload, sign(toBeSigned(payload)));
}

/** Throws UPDATE_MANIFEST, UPDATE_SIGNATURE or UPDATE_ABI, as a board answers. */
export function openManifest(
  envelope: Uint8Array,
  verify: (signed: { readonly bytes: Uint8Array; readonly signature: Uint8Array }) => boolean,
): UpdateManifest {
  const reader = new Reader(envelope.subarray(ENVELOPE_HEAD_BYTES, BYTES_MAX));
  const payload = reader.byteString(BYTES_MAX);
  const signature = reader.byteString(BYTES_MAX);
  if (!reader.ok || hexOf(envelopeOf(payload, signature)) !== hexOf(envelope)) throw malformed();
  if (!verify({ bytes: toBeSigned(payload), signature }))
    throw new TardigradeError("UPDATE_SIGNATURE", "The manifest was modified, or is signed by another key.");
  return readPayload(new Reader(payload));
}

/** What a slot holds: the base, filled up to whole sectors as erased flash is, and the app. */
export function slotImage({ base, app }: { readonly base: Uint8Array; readonly app: Uint8Array }) {
  const baseBytes = Math.ceil(base.length / LIMITS.UPDATE_SECTOR_BYTES) * LIMITS.UPDATE_SECTOR_BYTES;
  const image = new Uint8Array(baseBytes + app.length).fill(0xff);
  image.set(base);
  image.set(app, baseBytes);
  const baseCrc = crc32(image.subarray(0, baseBytes));
  return { image, baseBytes, baseCrc, appBytes: app.length, appCrc: crc32(app) };
}

/** If a release is for this board but for its other layout, this returns the cause and the remedy. */
export function layoutMismatch({ boards }: Pick<ReleaseInfo, "boards">, board: string): string | undefined {
  if (boards.includes(`${board}-large`))
    return 'has the classic layout, with 64 KB for an app: flash it once over USB, or make the app fit "layout": "classic"';
  return boards.some((one) => board === `${one}-large`)
    ? `has the large layout: add "layout": "large" to app.json, or release with --board ${board}`
    : undefined;
}

/** As a board names the key that it trusts. */
export function keyIdOf(publicKey: string): string {
  return publicKey.slice(0, 16);
}

export function keyBytes(publicKey: string): Uint8Array {
  if (!/^[0-9a-f]{64}$/.test(publicKey))
    throw new TardigradeError(
      "KEY_INVALID",
      "A public key must be 64 hexadecimal digits, as `tardi key new` prints.",
    );
  return Uint8Array.from(publicKey.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

function readPayload(reader: Reader): UpdateManifest {
  let key = 0;
  const next = (): Reader => {
    key += 1;
    if (reader.uint(U32_MAX) !== key) reader.fail("MESSAGE_FIELD");
    return reader;
  };
  const count = reader.count(MAJOR.map, BYTES_MAX);
  const manifest = {
    ...Object.fromEntries(NUMBERS.map((name) => [name, next().uint(U32_MAX)])),
    digest: next().byteString(64),
    nextKey: next().byteString(32),
    board: next().text(LIMITS.NAME_BYTES_MAX),
    ...(count > key && { revision: next().text(LIMITS.NAME_BYTES_MAX) }),
  } as UpdateManifest;
  if (manifest.abi !== LIMITS.UPDATE_ABI_VERSION)
    throw new TardigradeError(
      "UPDATE_ABI",
      `The release is for ABI ${manifest.abi}, and this version has ${LIMITS.UPDATE_ABI_VERSION}. Make it again with this version.`,
    );
  if (!reader.ok) throw malformed();
  return manifest;
}

const malformed = () =>
  new TardigradeError("UPDATE_MANIFEST", "The manifest is incomplete or malformed; make the release again.");

/** Sig_structure, RFC 9052 section 4.4. */
function toBeSigned(payload: Uint8Array): Uint8Array {
  const writer = new Writer(2 * BYTES_MAX);
  writer.head(MAJOR.array, 4);
  writer.text("Signature1");
  for (const bytes of [PROTECTED, new Uint8Array(0), payload]) writer.bytes(bytes);
  return writer.take();
}

function envelopeOf(payload: Uint8Array, signature: Uint8Array): Uint8Array {
  const writer = new Writer(BYTES_MAX);
  writer.head(MAJOR.tag, TAG_SIGN1);
  writer.head(MAJOR.array, 4);
  writer.bytes(PROTECTED);
  writer.head(MAJOR.map, 0);
  writer.bytes(payload);
  writer.bytes(signature);
  return writer.take();
}
