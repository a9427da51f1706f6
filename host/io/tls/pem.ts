/**
 * Files of certificates and keys as people have them: text between the blocks, CRLF, a byte-order mark,
 * several files in one. What is something else is named, with the openssl command that converts it.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { lstatSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { join, parse, relative, resolve, sep } from "node:path";
import { createSecureContext } from "node:tls";
import { savedText } from "../../../protocols/saved-text.ts";

const FILE_BYTES_MAX = 1024 * 1024;
const LINKS_MAX = 8;
const BLOCK = /-----BEGIN ([A-Z0-9 ]{1,40})-----[\s\S]+?-----END \1-----/g;
const CERTIFICATE = /^(?:X509 |TRUSTED )?CERTIFICATE$/;
/** ASN.1 begins so, whatever it holds. */
const SEQUENCE = 0x30;
const SIGNED_DATA = Buffer.from("06092a864886f70d010702", "hex");

/** Why a file does not serve; the message names it. */
export class PemError extends Error {
  override readonly name = "PemError";
  readonly code: "FILE_UNREADABLE" | "CERTIFICATE_INVALID";
  /** What to do. */
  readonly advice: string;

  constructor(message: string, advice: string, code: PemError["code"] = "CERTIFICATE_INVALID") {
    super(message);
    this.advice = advice;
    this.code = code;
  }
}

/** Each certificate once, in the order of the file; one at least. Throws PemError. */
export function certificatesIn(path: string): readonly X509Certificate[] {
  const blocks = blocksOf(path);
  const found = new Map<string, X509Certificate>();
  for (const { label, text } of blocks) {
    if (!CERTIFICATE.test(label)) continue;
    try {
      const certificate = new X509Certificate(text);
      found.set(certificate.fingerprint256, certificate);
    } catch (error) {
      throw new PemError(
        `${path}: certificate ${found.size + 1} is damaged (${reasonOf(error)})`,
        "Copy the complete file again.",
      );
    }
  }
  if (found.size > 0) return [...found.values()];
  throw new PemError(
    `${path} contains no certificate, only ${labelsOf(blocks)}`,
    "Use the certificate file that you received from the certificate authority.",
  );
}

/** `passphrase` is asked where the key has one. Throws PemError. */
export function keyIn(path: string, passphrase: () => string | undefined): KeyObject {
  const blocks = blocksOf(path);
  const block = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  if (block === undefined) {
    throw new PemError(
      `${path} contains no private key, only ${labelsOf(blocks)}`,
      "Use the file with the private key with which the certificate was requested.",
    );
  }
  const isEncrypted = block.label.startsWith("ENCRYPTED") || block.text.includes("Proc-Type: 4,ENCRYPTED");
  const secret = isEncrypted ? passphrase() : undefined;
  if (isEncrypted && secret === undefined) {
    throw new PemError(
      `${path} is encrypted, but no passphrase is configured`,
      "Set passphraseFile, passphraseEnv or passphrase in the same section as key.",
    );
  }
  try {
    return createPrivateKey({ key: block.text, ...(secret === undefined ? {} : { passphrase: secret }) });
  } catch (error) {
    const isCipherRetired = (error as NodeJS.ErrnoException).code === "ERR_OSSL_EVP_UNSUPPORTED";
    // One wrong passphrase in 256 gives a valid padding, and OpenSSL then says "unsupported" of the rest.
    if (isEncrypted && !isCipherRetired) {
      throw new PemError(
        `The passphrase for ${path} is wrong`,
        `Try it with: openssl pkey -in ${path} -noout`,
      );
    }
    const providers = isCipherRetired ? " -provider default -provider legacy" : "";
    throw new PemError(
      `${path} has a key that cannot be read (${reasonOf(error)})`,
      `Convert it: openssl pkey${providers} -in ${path} -out ${path}.pem`,
    );
  }
}

/** OpenSSL's own words, without its numbers and places. */
export function reasonOf(error: unknown): string {
  const { message } = error as Error;
  return message.split(":").at(-1)?.trim() || message;
}

/** Throws PemError with FILE_UNREADABLE. */
export function readBytes(path: string): Buffer {
  try {
    if (statSync(path).size > FILE_BYTES_MAX) throw new Error("it is too large to be a certificate or key");
    return readFileSync(path);
  } catch (error) {
    const [why, advice] = unreadable(path, error as NodeJS.ErrnoException);
    throw new PemError(`${path} cannot be read: ${why}`, advice, "FILE_UNREADABLE");
  }
}

function unreadable(path: string, { code, message }: NodeJS.ErrnoException): readonly [string, string] {
  switch (code) {
    case "ENOENT":
      return ["there is no such file", "Correct the path in the configuration."];
    case "EISDIR":
      return ["it is a folder", "Give the path of the file inside it."];
    case "EACCES":
    case "EPERM":
      return [whoseRights(path), "Give the gateway's user permission to read it."];
    default:
      return [message, "Check the file."];
  }
}

interface Block {
  readonly label: string;
  readonly text: string;
}

function blocksOf(path: string): readonly Block[] {
  const bytes = readBytes(path);
  const blocks = [...textOf(path, bytes).matchAll(BLOCK)].map(([text, label]) => ({
    label: label as string,
    text,
  }));
  if (blocks.some(({ label }) => label === "PKCS7")) {
    throw new PemError(
      `${path} is PKCS#7, not PEM certificates`,
      `Convert it: openssl pkcs7 -print_certs -in ${path} -out ${path}.pem`,
    );
  }
  if (blocks.length > 0) return blocks;
  if (bytes.length === 0) throw new PemError(`${path} is empty`, "Write the file again.");
  throw bytes[0] === SEQUENCE
    ? binaryError(path, bytes)
    : new PemError(
        `${path} is not PEM: it has no complete -----BEGIN …----- block`,
        "Copy the complete file again.",
      );
}

function textOf(path: string, bytes: Buffer): string {
  try {
    return savedText(bytes, { name: path });
  } catch {
    throw bytes[0] === SEQUENCE
      ? binaryError(path, bytes)
      : new PemError(`${path} is not UTF-8 text, and may be UTF-16 from PowerShell`, "Save it as UTF-8.");
  }
}

function binaryError(path: string, bytes: Buffer): PemError {
  const convert = (what: string, command: string, then = "") =>
    new PemError(`${path} is ${what}, not PEM`, `Convert it: openssl ${command} -out ${path}.pem${then}`);
  if (attempt(() => new X509Certificate(bytes)) !== undefined)
    return convert("a DER certificate", `x509 -inform DER -in ${path}`);
  if (isPkcs12(bytes)) {
    return convert(
      "PKCS#12",
      `pkcs12 -nodes -in ${path}`,
      " (with -legacy if that is refused), and give the new file as cert and as key.",
    );
  }
  if (bytes.subarray(0, 32).includes(SIGNED_DATA))
    return convert("PKCS#7", `pkcs7 -inform DER -print_certs -in ${path}`);
  return convert("DER", `pkey -inform DER -in ${path}`);
}

function isPkcs12(bytes: Buffer): boolean {
  try {
    createSecureContext({ pfx: bytes });
    return true;
  } catch (error) {
    // Whatever has a password, or an old cipher, has been recognised before.
    return /mac verify|unsupported/i.test((error as Error).message);
  }
}

function labelsOf(blocks: readonly Block[]): string {
  return [...new Set(blocks.map(({ label }) => label))].join(", ");
}

/** The first folder or file on the path that this process may not read. */
function whoseRights(path: string, linksMax = LINKS_MAX): string {
  const whole = resolve(path);
  const { root } = parse(whole);
  const parts = relative(root, whole).split(sep);
  let at = root;
  for (const [index, part] of parts.entries()) {
    const next = join(at, part);
    const found = attempt(() => lstatSync(next));
    if (found === undefined) break;
    if (found.isSymbolicLink() && linksMax > 0) {
      const target = resolve(at, readlinkSync(next));
      return whoseRights(join(target, ...parts.slice(index + 1)), linksMax - 1);
    }
    at = next;
  }
  const { uid, gid, mode } = lstatSync(at);
  const rights = (mode & 0o777).toString(8).padStart(4, "0");
  return (
    `user ${process.geteuid?.() ?? "of this process"} has no permission, because ${at} belongs to user ` +
    `${uid}, group ${gid}, with mode ${rights}`
  );
}

function attempt<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}
