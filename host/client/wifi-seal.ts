/**
 * Encrypts and authenticates the frames of protocols/wifi-change.ts. The key is the SHA-256 of the device's
 * password. HMAC-SHA-256 in counter mode is the cipher, and a tag then covers the encrypted bytes.
 */
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import { ANSWER_BYTES, HEADER_BYTES, WIFI_STATES, type WifiState } from "../../protocols/wifi-change.ts";

/** A setting that is absent stays as it is. */
export interface ChangedSettings {
  readonly network?: string | undefined;
  readonly password?: string | undefined;
  /** URLs, separated by commas. */
  readonly brokers?: string | undefined;
  /** The device's password. */
  readonly secret?: string | undefined;
  readonly authority?: string | undefined;
}

export interface WifiAnswer {
  readonly key: Buffer;
  readonly state: WifiState | undefined;
  /** The board draws a new one at each boot and each change, and an order holds only for one ticket. */
  readonly ticket: Buffer;
  /** It identifies the settings in use. */
  readonly fingerprint: Buffer;
  /** The last change of this boot, and why it has failed or how far it has come. */
  readonly id: Buffer;
  readonly reason: string;
}

export const ID_BYTES = 16;
const TAG_BYTES = 32;
const PIECE_BYTES = 1024;
/** Padding to a multiple of this hides the length of a password. */
const PADDED_BYTES = 256;
const UNCHANGED = "\x01";

export function keyOfPassword(password: string): Buffer {
  return createHash("sha256").update(password).digest();
}

/** Returns the bytes of the settings, in the order of firmware/ports/vendor/wifi-console.h. */
export function encodeChange({ network, password, brokers, secret, authority }: ChangedSettings): Buffer {
  const fields = [network, password, brokers, UNCHANGED, UNCHANGED, secret, authority];
  const bytes = Buffer.from(fields.map((field = UNCHANGED) => `${field}\0`).join(""));
  return Buffer.concat([bytes], Math.ceil(bytes.length / PADDED_BYTES) * PADDED_BYTES);
}

/** Returns the bodies of the frames `piece` and `try`. `id` must be random. */
export function sealChange(board: WifiAnswer, id: Uint8Array, settings: Buffer, trialSeconds: number) {
  const stream = Buffer.concat(
    Array.from({ length: settings.length / TAG_BYTES }, (_, block) =>
      tagOf(board.key, "C", id, Buffer.of(block)),
    ),
  );
  const sealed = settings.map((byte, at) => byte ^ stream.readUInt8(at));
  const pieces: Buffer[] = [];
  for (let at = 0; at < sealed.length; at += PIECE_BYTES)
    pieces.push(Buffer.concat([u16(at), sealed.subarray(at, at + PIECE_BYTES)]));
  const head = Buffer.concat([id, u16(sealed.length), u16(trialSeconds)]);
  const tag = tagOf(board.key, "T", board.ticket, board.fingerprint, head, sealed);
  return { pieces, order: Buffer.concat([head, tag]) };
}

/** Returns the body of the frame `keep`. */
export function sealKeep({ key, ticket, fingerprint }: WifiAnswer): Buffer {
  return tagOf(key, "K", ticket, fingerprint);
}

/** Returns undefined unless one of the keys has authenticated the frame. */
export function openAnswer(frame: Buffer, keys: readonly Buffer[]): WifiAnswer | undefined {
  if (frame.length !== ANSWER_BYTES) return undefined;
  const covered = frame.subarray(0, -TAG_BYTES);
  const key = keys.find((one) => timingSafeEqual(tagOf(one, "A", covered), frame.subarray(-TAG_BYTES)));
  if (key === undefined) return undefined;
  const body = covered.subarray(HEADER_BYTES);
  return {
    key,
    state: WIFI_STATES[frame.readUInt8(1)],
    ticket: body.subarray(0, 16),
    fingerprint: body.subarray(16, 48),
    id: body.subarray(48, 64),
    reason: /^[a-z0-9 ]*/.exec(body.toString("latin1", 64))?.[0] ?? "",
  };
}

function tagOf(key: Buffer, purpose: string, ...parts: readonly Uint8Array[]): Buffer {
  return createHmac("sha256", key).update(purpose).update(Buffer.concat(parts)).digest();
}

function u16(value: number): Buffer {
  return Buffer.of(value & 0xff, value >> 8);
}
