/** PBFT's messages as values, for whoever forges or reads them (assembly/consensus/pbft/message.ts). */

import { concat } from "../../../../protocols/bytes.ts";
import { putU32, putU53, u32At, u53At } from "../../../cluster/bytes.ts";
import { MESSAGE, SIGNATURE_BYTES, type Signer, weakQuorum } from "../../../core/pbft.ts";

export const PBFT = {
  ...{ request: 64, prePrepare: 65, prepare: 66, commit: 67, checkpoint: 68, viewChange: 69, newView: 70 },
  ...{ prepared: 71, stable: 72, status: 73, decided: 74, fetch: 75, batch: 76 },
} as const;

export interface PbftMessage {
  readonly kind: number;
  readonly signer: number;
  readonly view: number;
  readonly sequence: number;
  readonly digest: Uint8Array;
  readonly flags: number;
  readonly body: Uint8Array;
}

/** Digest and body are views of the bytes. */
export function decode(bytes: Uint8Array): PbftMessage {
  return {
    kind: u32At(bytes, MESSAGE.kind),
    signer: u32At(bytes, MESSAGE.signer),
    view: u53At(bytes, MESSAGE.view),
    sequence: u53At(bytes, MESSAGE.sequence),
    digest: bytes.subarray(MESSAGE.digest, MESSAGE.signature),
    flags: u32At(bytes, MESSAGE.flags),
    body: bytes.subarray(MESSAGE.body),
  };
}

export function encode(message: PbftMessage, sign?: (statement: Uint8Array) => Uint8Array): Uint8Array {
  const { kind, signer, view, sequence, digest, flags, body } = message;
  const bytes = new Uint8Array(MESSAGE.body + body.length);
  putU32(bytes, MESSAGE.kind, kind === PBFT.prePrepare ? PBFT.prepare : kind);
  putU32(bytes, MESSAGE.signer, signer);
  putU53(bytes, MESSAGE.view, view);
  putU53(bytes, MESSAGE.sequence, sequence);
  bytes.set(digest, MESSAGE.digest);
  if (sign !== undefined) bytes.set(sign(bytes.subarray(0, MESSAGE.signature)), MESSAGE.signature);
  putU32(bytes, MESSAGE.kind, kind);
  putU32(bytes, MESSAGE.length, body.length);
  putU32(bytes, MESSAGE.flags, flags);
  bytes.set(body, MESSAGE.body);
  return bytes;
}

/** The messages in the body of a view change or a new view. */
export function partsOf(body: Uint8Array): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let at = 0; at < body.length; at += (parts.at(-1) as Uint8Array).length)
    parts.push(body.subarray(at, at + MESSAGE.body + u32At(body, at + MESSAGE.length)));
  return parts;
}

/** The batch of one request. */
export function batchOf(request: Uint8Array): Uint8Array {
  const head = new Uint8Array(8);
  putU32(head, 0, request.length);
  return concat([head, request]);
}

/** A certificate in which one replica has signed 2f + 1 times. */
export function certificateOf(kind: number, claim: PbftMessage, signer: Signer): Uint8Array {
  const vote = { ...claim, kind: kind === PBFT.prepared ? PBFT.prepare : PBFT.checkpoint, signer: signer.id };
  const witness = new Uint8Array(8 + SIGNATURE_BYTES);
  putU32(witness, 0, signer.id);
  witness.set(signer.sign(encode(vote).subarray(0, MESSAGE.signature)), 8);
  return encode({ ...claim, kind, body: concat(Array(2 * weakQuorum(signer) - 1).fill(witness)) });
}
