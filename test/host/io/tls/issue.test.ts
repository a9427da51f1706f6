/** Certificates that the gateway writes, as OpenSSL reads them, and what a server makes of them. */
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readIdentification, validityOf } from "../../../../host/io/tls/certificate.ts";
import { issueCertificate } from "../../../../host/io/tls/issue.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { hexOf } from "../../../support/small-fakes.ts";

const DAY_MS = 86_400_000;
const fromMs = Date.UTC(2026, 0);
const authority = issueCertificate({
  name: "Authority",
  fromMs,
  untilMs: fromMs + 100 * DAY_MS,
  isAuthority: true,
});
const serverFor = (days: number, key?: string) =>
  issueCertificate({
    name: "Server",
    fromMs,
    untilMs: fromMs + days * DAY_MS,
    key,
    server: { hosts: ["gw", "10.0.0.7"], authority },
  });

test("an authority signs only certificates, and a server only handshakes for its hosts", () => {
  const [ca, leaf] = [new X509Certificate(authority.cert), new X509Certificate(serverFor(9).cert)];
  expect([ca.ca, leaf.ca, ca.verify(ca.publicKey), leaf.verify(ca.publicKey), leaf.checkIssued(ca)]).toEqual([
    true,
    false,
    true,
    true,
    true,
  ]);
  expect([leaf.subjectAltName, leaf.keyUsage]).toEqual([
    "DNS:gw, DNS:10.0.0.7, IP Address:10.0.0.7",
    ["1.3.6.1.5.5.7.3.1"],
  ]);
  // These are version 3, and the critical extensions basicConstraints with path length 0 and keyUsage.
  expect(hexOf(ca.raw)).toMatch(/a003020102.*551d130101ff040830060101ff020100.*551d0f0101ff040403020204/);
  expect(hexOf(leaf.raw)).toContain("551d0f0101ff040403020780");
});

test.each([127, 128, 255, 256])(
  "a name of %i bytes, and dates on both sides of 2050, are read back",
  (bytes) => {
    const [name, untilMs] = ["n".repeat(bytes), Date.UTC(2050, 0)];
    const { subject, validFromDate, validToDate } = new X509Certificate(
      issueCertificate({ name, fromMs: untilMs - 1000, untilMs }).cert,
    );
    expect([subject, +validFromDate, +validToDate]).toEqual([`CN=${name}`, untilMs - 1000, untilMs]);
  },
);

test.each([
  [90, 60],
  [7, 5.25],
  [8, 0],
])("a certificate for %i days is expiring from day %d", (days, warnedDay) => {
  const leaf = new X509Certificate(serverFor(days).cert);
  const timesMs = [warnedDay * DAY_MS - 1, warnedDay * DAY_MS, days * DAY_MS - 1, days * DAY_MS];
  expect(timesMs.map((ms) => validityOf(leaf, fromMs + ms)?.code)).toEqual([
    warnedDay === 0 ? "CERTIFICATE_INVALID" : undefined,
    "CERTIFICATE_EXPIRING",
    "CERTIFICATE_EXPIRING",
    "CERTIFICATE_EXPIRED",
  ]);
});

test("a chain begins with the key's newest certificate, and its faults are warnings", () => {
  const old = serverFor(9);
  const renewed = serverFor(90, old.key);
  const folder = folderWith({
    cert: old.cert + authority.cert + renewed.cert + serverFor(9).cert,
    key: old.key,
    leaf: old.cert,
  });
  const files = { cert: join(folder, "cert"), key: join(folder, "key") };
  const warnings = (day: number, host: string, own = {}) =>
    readIdentification({ ...files, ...own }, { nowMs: fromMs + day * DAY_MS, host }).warnings.map(
      ({ message }) => message,
    );
  expect(readIdentification(files, { nowMs: fromMs }).cert).toBe(renewed.cert + authority.cert);
  expect([
    warnings(99, "gw"),
    warnings(100, "10.0.0.7"),
    warnings(1, "10.0.0.8"),
    warnings(1, "gw", { ca: join(folder, "leaf") }),
  ]).toEqual([
    [],
    [expect.stringContaining("Authority expired on 2026-04-11")],
    [expect.stringContaining("is not valid for 10.0.0.8")],
    [expect.stringContaining("contains no CA certificate")],
  ]);
});
