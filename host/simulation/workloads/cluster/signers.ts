/**
 * Keys for simulated replicas, a hundred times cheaper than real ones. They are no cryptography: they hold
 * because a simulated attacker is given its own signer alone.
 */

import { putU32 } from "../../../cluster/bytes.ts";
import { DIGEST_BYTES, SIGNATURE_BYTES, type Signer } from "../../../core/pbft.ts";

const HASH_KEY = 99;
const SUM_BYTES = 8;

export function simulatedSigner(id: number, replicas: number): Signer {
  return {
    ...{ id, replicas },
    hash: (parts) => sumOf(HASH_KEY, parts, new Uint8Array(DIGEST_BYTES)),
    sign: (bytes) => sumOf(id, [bytes], new Uint8Array(SIGNATURE_BYTES)),
    verify: (signer, bytes, signature) =>
      signer <= replicas && sumOf(signer, [bytes], expected).every((byte, at) => byte === signature[at]),
  };
}

const expected = new Uint8Array(SUM_BYTES);

function sumOf(key: number, parts: readonly Uint8Array[], into: Uint8Array): Uint8Array {
  let [a, b] = [0x811c_9dc5 ^ (key << 8), 0x9e37_79b9 + key];
  for (const part of parts)
    for (let at = 0; at < part.length; at += 1) {
      a = Math.imul(a ^ (part[at] as number), 0x0100_0193);
      b = Math.imul(b ^ (b >>> 15), 0x85eb_ca6b) + a;
    }
  putU32(into, 0, a >>> 0);
  putU32(into, 4, b >>> 0);
  return into;
}
