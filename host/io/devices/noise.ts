/** The initiator of the handshake that assembly/crypto/noise.ts answers, on OpenSSL's primitives. */
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hash,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from "node:crypto";

const NAME = "Noise_XX_25519_ChaChaPoly_SHA512";
const CIPHER = "chacha20-poly1305";
const [KEY_BYTES, TAG_BYTES, HASH_BYTES] = [32, 16, 64];
const NOTHING = new Uint8Array(0);
/** What stands before a raw key in DER (RFC 8410). */
const PKCS8 = Buffer.from("302e020100300506032b656e04220420", "hex");
const SPKI = Buffer.from("302a300506032b656e032100", "hex");

export interface Cipher {
  seal(counter: number, text: Uint8Array): Uint8Array;
  /** Undefined for what is forged. */
  open(counter: number, sealed: Uint8Array): Uint8Array | undefined;
}

export interface Proof {
  /** The board's public key, and the SHA-256 of the code that it shows; hexadecimal. */
  readonly key: string;
  readonly codeDigest: string;
  /** A board that gets it belongs to the site. */
  readonly third: Uint8Array;
  readonly cipher: Cipher;
}

export interface Handshake {
  readonly first: Uint8Array;
  /** Undefined for anything but the answer to `first`; another may then be tried. */
  read(second: Uint8Array): Proof | undefined;
}

/** The site's key follows from `secret`. */
export function noiseInitiator(secret: string): (prologue: Uint8Array) => Handshake {
  const site = keyPair(new Uint8Array(hkdfSync("sha512", secret, "", "tardigrade site key", KEY_BYTES)));
  return (prologue) => {
    const ephemeral = keyPair(randomBytes(KEY_BYTES));
    const read = (second: Uint8Array): Proof => {
      const state = new SymmetricState();
      const theirs = second.subarray(0, KEY_BYTES);
      for (const part of [prologue, ephemeral.bytes, NOTHING, theirs]) state.mixHash(part);
      state.mixKey(agree(ephemeral.secret, theirs));
      const key = state.decrypt(second.subarray(KEY_BYTES, 2 * KEY_BYTES + TAG_BYTES));
      state.mixKey(agree(ephemeral.secret, key));
      const code = state.decrypt(second.subarray(2 * KEY_BYTES + TAG_BYTES));
      const own = state.encrypt(site.bytes);
      state.mixKey(agree(site.secret, theirs));
      const third = Buffer.concat([own, state.encrypt(NOTHING)]);
      return { key: key.toString("hex"), codeDigest: hash("sha256", code), third, cipher: state.split() };
    };
    return { first: ephemeral.bytes, read: (second) => unlessForged(() => read(second)) };
  };
}

/** Section 5.2 of the specification. */
class SymmetricState {
  #hash: Uint8Array = Buffer.concat([Buffer.from(NAME)], HASH_BYTES);
  #chain = this.#hash;
  #key: Uint8Array = NOTHING;
  #counter = 0;

  mixHash(bytes: Uint8Array): void {
    this.#hash = hash("sha512", Buffer.concat([this.#hash, bytes]), "buffer");
  }

  mixKey(input: Uint8Array): void {
    const both = new Uint8Array(hkdfSync("sha512", input, this.#chain, "", HASH_BYTES + KEY_BYTES));
    [this.#chain, this.#key, this.#counter] = [both.subarray(0, HASH_BYTES), both.subarray(HASH_BYTES), 0];
  }

  encrypt(text: Uint8Array): Buffer {
    const sealed = seal({ key: this.#key, counter: this.#counter++, extra: this.#hash }, text);
    this.mixHash(sealed);
    return sealed;
  }

  decrypt(sealed: Uint8Array): Buffer {
    const text = open({ key: this.#key, counter: this.#counter++, extra: this.#hash }, sealed);
    this.mixHash(sealed);
    return text;
  }

  split(): Cipher {
    this.mixKey(NOTHING);
    const [down, up] = [this.#chain.subarray(0, KEY_BYTES), this.#key];
    return {
      seal: (counter, text) => seal({ key: down, counter, extra: NOTHING }, text),
      open: (counter, sealed) =>
        unlessForged(() => Uint8Array.from(open({ key: up, counter, extra: NOTHING }, sealed))),
    };
  }
}

interface Sealing {
  readonly key: Uint8Array;
  readonly counter: number;
  readonly extra: Uint8Array;
}

function seal({ key, counter, extra }: Sealing, text: Uint8Array): Buffer {
  const cipher = createCipheriv(CIPHER, key, nonceOf(counter), { authTagLength: TAG_BYTES });
  cipher.setAAD(extra, { plaintextLength: text.length });
  return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

function open({ key, counter, extra }: Sealing, sealed: Uint8Array): Buffer {
  const text = sealed.subarray(0, -TAG_BYTES);
  const cipher = createDecipheriv(CIPHER, key, nonceOf(counter), { authTagLength: TAG_BYTES });
  cipher.setAuthTag(sealed.subarray(-TAG_BYTES)).setAAD(extra, { plaintextLength: text.length });
  return Buffer.concat([cipher.update(text), cipher.final()]);
}

function nonceOf(counter: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeBigUInt64LE(BigInt(counter), 4);
  return nonce;
}

function keyPair(seed: Uint8Array): { readonly secret: KeyObject; readonly bytes: Uint8Array } {
  const secret = createPrivateKey({ key: Buffer.concat([PKCS8, seed]), format: "der", type: "pkcs8" });
  return {
    secret,
    bytes: createPublicKey(secret).export({ format: "der", type: "spki" }).subarray(SPKI.length),
  };
}

function agree(privateKey: KeyObject, theirs: Uint8Array): Buffer {
  return diffieHellman({
    privateKey,
    publicKey: createPublicKey({ key: Buffer.concat([SPKI, theirs]), format: "der", type: "spki" }),
  });
}

/** OpenSSL throws for a wrong tag or length, and for a point of small order. */
function unlessForged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
