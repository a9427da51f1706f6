/**
 * What PBFT orders. A bundle is the requests (service/protocol.ts) that a client has at one time, under one
 * signature. A tick moves the log's time, and is signed by f + 1 replicas.
 *
 *   bundle   +0 1 u32 | +4 requests' bytes u32 | +8 nonce | +24 seen u64 | +32 each: bytes u32, request |
 *            zeros to a multiple of 8 | signature of all before
 *   tick     +0 2 u32 | +4 0 u32 | +8 time ms u64 | +16 each: replica u32, 0 u32, signature of bytes 0 to 16
 *
 * `seen` is an index of the store that the client has been told of (execution.ts).
 */

import { putU32, putU53, u32At, u53At } from "../../cluster/bytes.ts";
import { REQUEST_HEAD_BYTES } from "../../cluster/service/protocol.ts";
import { CLIENT, SIGNATURE_BYTES, type Signer, weakQuorum } from "../../core/pbft.ts";

export const BUNDLE = 1;
export const TICK = 2;
export const NONCE_BYTES = 16;
export const TICK_BYTES = 16;
const HEAD_BYTES = 32;
const WITNESS_BYTES = 8 + SIGNATURE_BYTES;

export interface Bundle {
  readonly nonce: string;
  readonly seen: number;
  readonly requests: readonly Uint8Array[];
}

export function encodeBundle(
  signer: Signer,
  { nonce, seen, requests }: Omit<Bundle, "nonce"> & { readonly nonce: Uint8Array },
): Uint8Array<ArrayBuffer> {
  const length = requests.reduce((sum, request) => sum + 4 + request.length, 0);
  const signedBytes = HEAD_BYTES + Math.ceil(length / 8) * 8;
  const bytes = new Uint8Array(signedBytes + SIGNATURE_BYTES);
  putU32(bytes, 0, BUNDLE);
  putU32(bytes, 4, length);
  bytes.set(nonce, 8);
  putU53(bytes, 24, seen);
  let at = HEAD_BYTES;
  for (const request of requests) {
    putU32(bytes, at, request.length);
    bytes.set(request, at + 4);
    at += 4 + request.length;
  }
  bytes.set(signer.sign(bytes.subarray(0, signedBytes)), signedBytes);
  return bytes;
}

/** Without a look at the signature. Undefined for what is no bundle. */
export function decodeBundle(bytes: Uint8Array): Bundle | undefined {
  if (bytes.length < HEAD_BYTES + SIGNATURE_BYTES || u32At(bytes, 0) !== BUNDLE) return undefined;
  const [end, seen] = [HEAD_BYTES + u32At(bytes, 4), u53At(bytes, 24)];
  if (end > bytes.length - SIGNATURE_BYTES || seen < 0) return undefined;
  const requests: Uint8Array[] = [];
  for (let at = HEAD_BYTES; at < end;) {
    const length = u32At(bytes, at);
    if (length < REQUEST_HEAD_BYTES || at + 4 + length > end) return undefined;
    requests.push(bytes.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return { nonce: String.fromCharCode(...bytes.subarray(8, 8 + NONCE_BYTES)), seen, requests };
}

/** What a replica signs of a tick. */
export function tickStatement(timeMs: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(TICK_BYTES);
  putU32(bytes, 0, TICK);
  putU53(bytes, 8, timeMs);
  return bytes;
}

export function encodeTick(
  timeMs: number,
  signatures: readonly (readonly [replica: number, signature: Uint8Array])[],
): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(TICK_BYTES + signatures.length * WITNESS_BYTES);
  bytes.set(tickStatement(timeMs));
  for (const [index, [replica, signature]] of signatures.entries()) {
    putU32(bytes, TICK_BYTES + index * WITNESS_BYTES, replica);
    bytes.set(signature, TICK_BYTES + index * WITNESS_BYTES + 8);
  }
  return bytes;
}

export function timeOfTick(bytes: Uint8Array): number {
  return u53At(bytes, 8);
}

/** Whether it is a bundle of a client, or a tick that an honest replica has signed. */
export function isRequest(signer: Signer, bytes: Uint8Array): boolean {
  if (decodeBundle(bytes) !== undefined)
    return signer.verify(CLIENT, bytes.subarray(0, -SIGNATURE_BYTES), bytes.subarray(-SIGNATURE_BYTES));
  const needed = weakQuorum(signer);
  if (bytes.length !== TICK_BYTES + needed * WITNESS_BYTES || u32At(bytes, 0) !== TICK) return false;
  const signers = new Set<number>();
  for (let at = TICK_BYTES; at < bytes.length; at += WITNESS_BYTES) {
    const signature = bytes.subarray(at + 8, at + WITNESS_BYTES);
    if (signer.verify(u32At(bytes, at), bytes.subarray(0, TICK_BYTES), signature))
      signers.add(u32At(bytes, at));
  }
  return signers.size === needed;
}
