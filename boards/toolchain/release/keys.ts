/** Ed25519 keys for releases. Files are PEM as OpenSSL writes them; in memory a public key is 64 digits. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
} from "node:crypto";
import { readFileSync } from "node:fs";
import { TardigradeError } from "../../../protocols/error.ts";
import { savedText } from "../../../protocols/saved-text.ts";

export interface SigningKey {
  readonly publicKey: string;
  readonly sign: (bytes: Uint8Array) => Uint8Array;
}

export function newKeyPem(): string {
  return generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }) as string;
}

export function publicKeyPem(publicKey: string): string {
  return keyObject(publicKey).export({ type: "spki", format: "pem" }) as string;
}

export function signingKey(pem: string, shown = "That"): SigningKey {
  const key = parsed(
    () => createPrivateKey(pem),
    `${shown} is not a private Ed25519 key without a passphrase`,
  );
  return { publicKey: digitsOf(key), sign: (bytes) => sign(null, bytes, key) };
}

export function readSigningKey(path: string): SigningKey {
  return signingKey(keyText(path), path);
}

/** The digits themselves, or a file with the public or the private key. */
export function readPublicKey(pathOrDigits: string): string {
  return /^[0-9a-f]{64}$/i.test(pathOrDigits) ? pathOrDigits.toLowerCase() : readPublicKeyFile(pathOrDigits);
}

export function readPublicKeyFile(path: string): string {
  const pem = keyText(path);
  return digitsOf(parsed(() => createPublicKey(pem), `${path} is not an Ed25519 key`));
}

export function isSignedBy(
  publicKey: string,
  { bytes, signature }: { readonly bytes: Uint8Array; readonly signature: Uint8Array },
): boolean {
  return verify(null, bytes, keyObject(publicKey), signature);
}

function keyObject(publicKey: string): KeyObject {
  const x = Buffer.from(publicKey, "hex").toString("base64url");
  return createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x } });
}

function digitsOf(key: KeyObject): string {
  return Buffer.from(key.export({ format: "jwk" }).x as string, "base64url").toString("hex");
}

function keyText(path: string): string {
  try {
    return savedText(readFileSync(path), { name: path });
  } catch (cause) {
    if (cause instanceof TardigradeError) throw cause;
    throw invalid(`The key file ${path} cannot be read`, cause);
  }
}

function parsed(parse: () => KeyObject, problem: string): KeyObject {
  let key: KeyObject;
  try {
    key = parse();
  } catch (cause) {
    throw invalid(problem, cause);
  }
  if (key.asymmetricKeyType !== "ed25519") throw invalid(problem);
  return key;
}

function invalid(problem: string, cause?: unknown): TardigradeError {
  return new TardigradeError("KEY_INVALID", `${problem}. \`tardi key new\` makes a pair of keys.`, { cause });
}
