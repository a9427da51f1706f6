/** Signatures to be judged: whole, mutated, and those on which implementations are known to differ. */
import { hash } from "node:crypto";
import vectors from "../../fixtures/crypto/rfc8032.json" with { type: "json" };
import { fromHex } from "../core/vectors.ts";
import { keyOfSecret } from "./releases.ts";

export interface Signed {
  readonly kind: string;
  readonly key: Uint8Array;
  readonly signature: Uint8Array;
  readonly message: Uint8Array;
}

export const P = 2n ** 255n - 19n;
const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;
const SIGN = 2n ** 255n;
const ORDER_8_Y = 0x7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7n;
/** Every encoding of a point of small order, the non-canonical ones too. */
const SMALL = [1n, P - 1n, 0n, ORDER_8_Y, P - ORDER_8_Y, P, P + 1n].flatMap((y) => [y, y + SIGN]);

export const bytesOf = (number: bigint) => fromHex(number.toString(16).padStart(64, "0")).reverse();
const numberOf = (bytes: Uint8Array) => BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`);
const sha512 = (...parts: Uint8Array[]) => hash("sha512", Buffer.concat(parts), "buffer");

export const RFC_8032: readonly Signed[] = vectors.map(({ kind, key, signature, message }) => ({
  kind,
  key: fromHex(key),
  signature: fromHex(signature),
  message: fromHex(message),
}));

export function signedCase(index: number): Signed {
  const noise = sha512(Buffer.from(`${index}`));
  const pick = noise.readUInt32LE(60);
  const own = pairOf(noise.subarray(0, 32));
  const nonce = pairOf(noise.subarray(32));
  const message = Buffer.alloc(1 + (pick % 300), noise);
  const whole = { key: bytesOf(own.point), signature: own.sign(message), message };
  const flip = (bytes: Uint8Array) =>
    bytes.map((byte, at) => (at === (pick >>> 12) % bytes.length ? byte ^ (1 << (pick & 7)) : byte));
  const joined = (r: bigint, s: bigint) => Buffer.concat([bytesOf(r), bytesOf(s)]);
  /** S = r + k * a for whatever points: valid, but for their parts of small order and their encodings. */
  const made = (key: typeof own, r: typeof own) => {
    const k = numberOf(sha512(bytesOf(r.point), bytesOf(key.point), message));
    return { key: bytesOf(key.point), signature: joined(r.point, (r.scalar + k * key.scalar) % ORDER) };
  };
  const small = { ...own, scalar: 0n, point: SMALL[pick % SMALL.length] as bigint };
  /** Plus the point of order 2: (-x, -y). */
  const mixed = (pair: typeof own) => ({
    ...pair,
    point: P - (pair.point % SIGN) + (pair.point < SIGN ? SIGN : 0n),
  });
  const [r, s] = [numberOf(whole.signature.subarray(0, 32)), numberOf(whole.signature.subarray(32))];
  const changes = Object.entries({
    whole: {},
    "whole, with a random nonce": made(own, nonce),
    "a bit of the message": { message: flip(message) },
    "a bit of the signature": { signature: flip(whole.signature) },
    "a bit of the key": { key: flip(whole.key) },
    "S plus a multiple of the order": { signature: joined(r, s + BigInt(1 + (pick % 14)) * ORDER) },
    "R with the other sign": made(own, { ...nonce, point: nonce.point ^ SIGN }),
    "key or R of mixed order": pick & 1 ? made(mixed(own), nonce) : made(own, mixed(nonce)),
    "R of small order, canonical or not": made(own, small),
    "key of small order, canonical or not": made(small, nonce),
  });
  const [kind, change] = changes[index % changes.length] as (typeof changes)[number];
  return { kind, ...whole, ...change };
}

/** RFC 8032, 5.1.5. */
function pairOf(secret: Buffer) {
  const { publicKey, sign } = keyOfSecret(secret.toString("hex"));
  const scalar = (numberOf(sha512(secret).subarray(0, 32)) & (2n ** 254n - 8n)) | (2n ** 254n);
  return { sign, scalar, point: numberOf(fromHex(publicKey)) };
}
