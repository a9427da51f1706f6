/**
 * Encrypts an answer for the one who has asked. Every viewer of a site can subscribe to the gateway's answers over MQTT, so
 * what only an administrator may read cannot travel there in the clear.
 *
 * The request carries a new public key of X25519. The answer is the gateway's own new public key, followed by the content in
 * AES-256-GCM. The key of that comes from both keys by HKDF. It is used once, so the nonce is 0.
 */
import { base64Of, bytesOfBase64, concat } from "./bytes.ts";
import { requestError, TardigradeError } from "./error.ts";

const CURVE = { name: "X25519" };
const KEY_BYTES = 32;
const CIPHER = { name: "AES-GCM", iv: new Uint8Array(12) };

type Key = Awaited<ReturnType<typeof crypto.subtle.importKey>>;

export interface AnswerKey {
  /** In Base64. */
  readonly publicKey: string;
  open(sealed: string): Promise<Uint8Array<ArrayBuffer>>;
}

export async function newAnswerKey(): Promise<AnswerKey> {
  const { secret, publicKey } = await newPair();
  return {
    publicKey: base64Of(publicKey),
    open: async (sealed) => {
      const bytes = bytesOfBase64(sealed);
      try {
        const key = await sharedKey(secret, bytes.subarray(0, KEY_BYTES));
        return new Uint8Array(await crypto.subtle.decrypt(CIPHER, key, bytes.subarray(KEY_BYTES)));
      } catch (cause) {
        throw new TardigradeError("RECORDING_INVALID", "The gateway's answer is damaged. Try again.", {
          cause,
        });
      }
    },
  };
}

/** Returns Base64. Throws REQUEST_INVALID. */
export async function sealAnswer(content: Uint8Array, askersKey: string): Promise<string> {
  const { secret, publicKey } = await newPair();
  const key = await sharedKey(secret, bytesOfBase64(askersKey)).catch(() => {
    throw requestError("publicKey must be the 32 bytes of a public key of X25519, in Base64.");
  });
  return base64Of(
    concat([publicKey, new Uint8Array(await crypto.subtle.encrypt(CIPHER, key, content.slice()))]),
  );
}

async function newPair(): Promise<{ readonly secret: Key; readonly publicKey: Uint8Array }> {
  const pair = (await crypto.subtle.generateKey(CURVE, false, ["deriveBits"])) as Record<
    "privateKey" | "publicKey",
    Key
  >;
  return {
    secret: pair.privateKey,
    publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", pair.publicKey)),
  };
}

async function sharedKey(secret: Key, other: Uint8Array<ArrayBuffer>): Promise<Key> {
  const { subtle } = crypto;
  const publicKey = await subtle.importKey("raw", other, CURVE, false, []);
  const shared = await subtle.deriveBits({ ...CURVE, public: publicKey }, secret, 8 * KEY_BYTES);
  const hkdf = { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(0), info: new Uint8Array(0) };
  const material = await subtle.importKey("raw", shared, "HKDF", false, ["deriveKey"]);
  return subtle.deriveKey(hkdf, material, { name: CIPHER.name, length: 256 }, false, ["encrypt", "decrypt"]);
}
