/** Certificates and keys in the forms that people have them, and the advice for the other forms. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createIdentity } from "../../../../host/io/tls/identity.ts";
import { certificatesIn, keyIn, type PemError } from "../../../../host/io/tls/pem.ts";
import { folderWith } from "../../../support/folder-with.ts";

const { cert, key } = createIdentity("a");
const fileWith = (contents: string | Uint8Array) => join(folderWith({ f: contents }), "f");
const block = (label: string) => `-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`;

function problemOf(read: () => unknown): string {
  try {
    read();
    return "";
  } catch (error) {
    return `${(error as PemError).code} ${(error as PemError).message}. ${(error as PemError).advice}`;
  }
}

test("a file may have a key, repeats and other text, a byte-order mark or up to a megabyte", () => {
  const text = `Subject: a\n${key}\n${cert}\n${cert}`;
  for (const contents of [`\ufeff${text}`, text.padEnd(2 ** 20)])
    expect(certificatesIn(fileWith(contents))).toHaveLength(1);
});

test.each([
  ["", /is empty/],
  [Buffer.from(`\ufeff${cert}`, "utf16le"), /not UTF-8.*Save it as UTF-8/],
  ["hello", /no complete -----BEGIN/],
  [" ".repeat(2 ** 20 + 1), /^FILE_UNREADABLE.*too large/],
  [key, /no certificate, only (EC )?PRIVATE KEY/],
  [`${cert}\n${block("CERTIFICATE")}`, /certificate 2 is damaged/],
  [block("X") + block("PKCS7"), /openssl pkcs7 -print_certs/],
  [new X509Certificate(cert).raw, /a DER certificate.*openssl x509/],
  [Buffer.from("300b06092a864886f70d010702", "hex"), /openssl pkcs7 -inform DER/],
  [createPrivateKey(key).export({ format: "der", type: "pkcs8" }), /is DER.*openssl pkey/],
])("certificate file %# is explained", (contents, said) =>
  expect(problemOf(() => certificatesIn(fileWith(contents)))).toMatch(said),
);

test("a key's passphrase is asked for only if it has one", () => {
  const encrypted = createPrivateKey(key).export({
    format: "pem",
    type: "pkcs8",
    cipher: "aes-128-cbc",
    passphrase: "right",
  });
  const read = (contents: string | Uint8Array, passphrase?: string) =>
    problemOf(() => keyIn(fileWith(contents), () => passphrase));
  expect([
    read(key),
    read(encrypted, "right"),
    read(encrypted),
    read(encrypted, "wrong"),
    read(cert),
    read(block("PRIVATE KEY"), "unused"),
  ]).toEqual(
    [
      /^$/,
      /^$/,
      /no passphrase is configured/,
      /passphrase for .* is wrong/,
      /no private key, only CERTIFICATE/,
      /cannot be read.*openssl pkey -in/,
    ].map((said) => expect.stringMatching(said)),
  );
});
