// @needs openssl
/**
 * Certificates and keys as people have them: what a gateway begins with, and what its start and `tardi
 * doctor` say of the rest.
 */
import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { type Config, loadConfig } from "../../../host/config/load.ts";
import type { Logger } from "../../../host/io/seams.ts";
import { keyIn } from "../../../host/io/tls/pem.ts";
import { prepareAuthority } from "../../../host/server/authority/authority.ts";
import { checkCertificates, openCertificates } from "../../../host/server/authority/certificates.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import { certificateAuthority, openssl } from "../../support/certificates.ts";
import { quietLogger } from "../../support/quiet.ts";

const DAY_MS = 86_400_000;
const root = certificateAuthority("root");
const middle = root.authority("middle");
const server = middle.issue("gateway", { days: 365 });
const former = middle.issue("gateway", { key: server.key, days: 100 });
const other = middle.issue("other", { days: 365 });
const issuedMs = new X509Certificate(server.cert).validFromDate.getTime();
const nowMs = issuedMs + DAY_MS;

const folder = mkdtempSync(join(tmpdir(), "tardigrade-tls-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const file = (name: string, content: string | Uint8Array): string => {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
};

const whole = server.cert + middle.cert + root.cert;
const key = createPrivateKey(server.key);
const secret = "spaces are fine";
const withPassphrase = (type: "pkcs8" | "sec1") =>
  key.export({ type, format: "pem", cipher: "aes-256-cbc", passphrase: secret }) as string;

interface Files {
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  readonly ca?: string;
  readonly more?: string;
}

/** The configuration with these files, the right ones where none is given. */
function configOf({ cert = whole, key = server.key, ca, more = "" }: Files): Config {
  const files = [
    `cert: ${file("server.pem", cert)}`,
    `key: ${file("server.key", key)}`,
    ...(ca === undefined ? [] : [`ca: ${file("ca.pem", ca)}`]),
  ];
  return loadConfig(`http: { tls: { ${files.join(", ")} ${more} } }`, "t.yaml", { PASSPHRASE: secret });
}

const begin = (config: Config, { logger = quietLogger as Logger, atMs = nowMs } = {}) => {
  const opened = openCertificates(config, { clock: new SimulatedClock({ wallMs: atMs }), logger });
  opened.close();
  return opened.http;
};

const namesIn = (pem: string | Buffer | undefined) =>
  (String(pem).match(/-----BEGIN[\s\S]+?-----END CERTIFICATE-----/g) ?? []).map(
    (text) => new X509Certificate(text).subject,
  );

describe("a chain", () => {
  const said = ["Certificate chain", " 0 s:CN = gateway", server.cert, "---", middle.cert, "---"].join("\n");
  test.each<[string, string | Uint8Array, string[]]>([
    ["in order", whole, ["gateway", "middle", "root"]],
    ["backwards", root.cert + middle.cert + server.cert, ["gateway", "middle", "root"]],
    ["of several files, some twice", whole + middle.cert + whole, ["gateway", "middle", "root"]],
    ["without its root", middle.cert + server.cert, ["gateway", "middle"]],
    [
      "with CRLF and a byte-order mark",
      `\uFEFF${whole.replaceAll("\n", "\r\n")}`,
      ["gateway", "middle", "root"],
    ],
    ["as openssl s_client prints it", said, ["gateway", "middle"]],
    ["with the key and a stranger in it", other.cert + server.key + whole, ["gateway", "middle", "root"]],
  ])("%s begins with the certificate that fits the key", (_, cert, names) => {
    expect(namesIn(begin(configOf({ cert }))?.cert)).toEqual(names.map((name) => `CN=${name}`));
  });

  test("has the newest certificate of a key that was kept", () => {
    const tls = begin(configOf({ cert: former.cert + whole }));
    expect(String(tls?.cert).startsWith(server.cert.trim())).toBe(true);
  });
});

describe("a key's passphrase", () => {
  test.each([
    ["passphrase", `passphrase: ${secret}`],
    ["passphraseEnv", "passphraseEnv: PASSPHRASE"],
    ["passphraseFile", `passphraseFile: ${file("secret", `${secret}\r\n`)}`],
  ])("is taken from %s, and may stay when the key has none", (_, given) => {
    for (const encrypted of [withPassphrase("pkcs8"), withPassphrase("sec1"), server.key]) {
      const tls = begin(configOf({ key: encrypted, more: `, ${given}` }));
      expect(createPrivateKey(String(tls?.key)).equals(key)).toBe(true);
    }
  });

  test("that is wrong is called so, also the one in 256 that decrypts to a valid padding", () => {
    const path = file("guessed.key", withPassphrase("sec1"));
    for (let guess = 0; guess < 1500; guess += 1)
      expect(() => keyIn(path, () => `guess ${guess}`)).toThrow(/passphrase for .* is wrong/);
  });

  test("is not blamed for a cipher that OpenSSL has retired", () => {
    const retired = withPassphrase("sec1").replace(/AES-256-CBC,\w{16}/, "DES-CBC,");
    expect(eventOf(configOf({ key: retired, more: `, passphrase: ${secret}` })).found).toEqual([
      expect.stringMatching(/cannot be read .* openssl pkey -provider default -provider legacy -in/),
    ]);
  });

  test("is given once", () => {
    const twice = `, passphraseEnv: PASSPHRASE, passphraseFile: ${folder}/secret`;
    expect(() => configOf({ more: twice })).toThrow("http.tls has more than one passphrase; keep one");
  });
});

/**
 * What doctor finds, and what the start says: the same, as an error where it cannot begin, else in its log.
 */
function eventOf(config: Config, atMs = nowMs): { found: string[]; start: string } {
  const findings = checkCertificates(config, atMs);
  const lines: string[] = [];
  const logger: Logger = { ...quietLogger, warn: (message) => void lines.push(message) };
  try {
    begin(config, { logger, atMs });
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    lines.push(`${error.code} ${error.message}`);
  }
  const found = findings.map(({ state, detail, advice }) => `${state}: ${detail}. ${advice}`);
  return { found, start: lines.join("\n") };
}

describe("what is wrong is named with its file, cause and remedy", () => {
  const der = new X509Certificate(server.cert).raw;
  const pfx = openssl(
    ["pkcs12", "-export", "-in", "a.pem", "-inkey", "a.key", "-passout", "pass:x", "-out", "out"],
    { "a.pem": whole, "a.key": server.key },
  );
  const p7b = openssl(["crl2pkcs7", "-nocrl", "-certfile", "a.pem", "-out", "out"], { "a.pem": whole });
  const rsa = generateKeyPairSync("rsa", { modulusLength: 1024 }).privateKey;
  const weak = middle.issue("weak", { key: rsa.export({ type: "pkcs8", format: "pem" }) as string });

  test.each<[string, Files, RegExp]>([
    [
      "a certificate in DER",
      { cert: der },
      /server\.pem is a DER certificate, not PEM\. .*openssl x509 -inform DER -in/,
    ],
    ["PKCS#12", { cert: pfx }, /server\.pem is PKCS#12, not PEM\. .*openssl pkcs12 -nodes -in/],
    ["PKCS#7", { cert: p7b }, /server\.pem is PKCS#7, .*openssl pkcs7 -print_certs -in/],
    [
      "a key in DER",
      { key: key.export({ type: "pkcs8", format: "der" }) },
      /server\.key is DER, .*openssl pkey -inform DER/,
    ],
    ["an empty file", { cert: "" }, /server\.pem is empty/],
    [
      "half a file",
      { cert: server.cert.slice(0, 300) },
      /server\.pem is not PEM: .* Copy the complete file again/,
    ],
    [
      "a damaged certificate",
      { cert: server.cert.replace("MI", "AA") },
      /server\.pem: certificate 1 is damaged/,
    ],
    ["no certificate", { cert: server.key }, /server\.pem contains no certificate, only PRIVATE KEY/],
    ["no key", { key: server.cert }, /server\.key contains no private key, only CERTIFICATE/],
    [
      "another certificate's key",
      { key: other.key, cert: root.cert + server.cert },
      /server\.key is not the private key of the certificate gateway in .*server\.pem\. Use/,
    ],
    [
      "no passphrase",
      { key: withPassphrase("pkcs8") },
      /server\.key is encrypted, but no passphrase is configured\. Set passphraseFile/,
    ],
    [
      "a wrong passphrase",
      { key: withPassphrase("sec1"), more: ", passphrase: guessed" },
      /passphrase for .*server\.key is wrong/,
    ],
    [
      "a key that is too short",
      weak,
      /server\.pem with .*server\.key is refused by OpenSSL: ee key too small/,
    ],
    ["an empty ca", { ca: "" }, /ca\.pem is empty/],
    ["no certificate in ca", { ca: server.key }, /ca\.pem contains no certificate/],
  ])("%s", (_, files, message) => {
    const { found, start } = eventOf(configOf(files));
    expect(found).toEqual([expect.stringMatching(message)]);
    expect(found[0]).toMatch(/^failed: /);
    expect(start).toBe(`CERTIFICATE_INVALID http.tls: ${found[0]?.slice("failed: ".length)}`);
    expect(start).not.toContain("guessed");
  });

  test("a file that is not there, is a folder, or is somebody else's", () => {
    const keyFile = file("server.key", server.key);
    const told = (path: string) => {
      const tls = `tls: { cert: ${path}, key: ${keyFile} }`;
      const { found, start } = eventOf(loadConfig(`mqtt: { ${tls} }`, "t.yaml"));
      expect(start).toBe(`FILE_UNREADABLE mqtt.tls: ${found[0]?.slice("failed: ".length)}`);
      return found[0];
    };
    expect(told(join(folder, "none.pem"))).toMatch(
      /none\.pem cannot be read: there is no such file\. Correct/,
    );
    expect(told(folder)).toMatch(/cannot be read: it is a folder\. Give the path of the file/);
    const live = join(folder, "live");
    mkdirSync(live);
    writeFileSync(join(live, "server.pem"), whole);
    const linked = join(folder, "linked.pem");
    symlinkSync("live/server.pem", linked);
    chmodSync(live, 0o700);
    chmodSync(folder, 0o755);
    const user = process.geteuid?.();
    // Nothing is closed to root.
    if (user === 0) process.seteuid?.(65_534);
    else chmodSync(live, 0);
    try {
      expect(told(linked)).toMatch(
        /linked\.pem cannot be read: user \d+ has no permission, because .*\/live belongs to user \d+, .* mode 0[07]00/,
      );
    } finally {
      if (user === 0) process.seteuid?.(0);
      else chmodSync(live, 0o700);
    }
  });
});

describe("what a gateway begins with all the same", () => {
  const leafOnly = "lacks the issuer of gateway, middle; .* Append the issuer's certificate";
  test.each<[string, Files, string]>([
    ["an issuer is missing", { cert: server.cert }, leafOnly],
    [
      "ca is no authority",
      { ca: other.cert },
      "ca\\.pem contains no CA certificate, only the certificate other",
    ],
  ])("%s", (_, files, message) => {
    const { found, start } = eventOf(configOf(files));
    expect(found).toEqual([
      expect.stringMatching(/^ok: gateway, until /),
      expect.stringMatching(`^warning: .*${message}`),
    ]);
    expect(start).toBe(found[1]?.slice("warning: ".length));
  });

  test("an issuer is known when ca has it", () => {
    expect(eventOf(configOf({ cert: server.cert, ca: middle.cert })).start).toBe("");
  });

  test("the certificate lacks the name that people type", () => {
    const config = configOf({});
    const at = (publicUrl: string) => {
      return eventOf({ ...config, http: { ...config.http, publicUrl } }).start;
    };
    expect(at("https://gateway.example/tardi/")).toMatch(
      /server\.pem is not valid for gateway\.example, only for IP Address:127\.0\.0\.1, DNS:localhost, .*Request a/,
    );
    expect([at("https://localhost:8443/"), at("https://127.0.0.1/")]).toEqual(["", ""]);
  });

  test.each([
    [335, "warning: The certificate gateway expires on "],
    [366, "failed: The certificate gateway expired on "],
    [-1, "failed: The certificate gateway is not valid before "],
  ])("day %d of a certificate's year", (day, found) => {
    const config = configOf({});
    expect(eventOf(config, issuedMs + (day + 0.01) * DAY_MS).found).toEqual([expect.stringContaining(found)]);
    expect(begin(config, { atMs: issuedMs + day * DAY_MS })).toBeDefined();
  });

  test("the warning comes 30 days before the end; of one that lives for days, when a quarter is left", () => {
    const short = middle.issue("gateway", { key: server.key, days: 6 });
    const states = ({ cert }: { readonly cert: string }, days: readonly number[]) =>
      days.map((day) => {
        const config = configOf({ cert: cert + middle.cert });
        return checkCertificates(config, issuedMs + day * DAY_MS)[0]?.state;
      });
    expect(states(former, [69, 71])).toEqual(["ok", "warning"]);
    expect(states(short, [4, 5])).toEqual(["ok", "warning"]);
  });
});

test("a clock in 1970 raises no alert about the certificate, and the doctor names the clock", () => {
  const config = configOf({});
  const raised: string[] = [];
  const opened = openCertificates(config, {
    clock: new SimulatedClock({ wallMs: 60_000 }),
    logger: quietLogger,
  });
  opened.notify(Object({ raise: (id: string) => raised.push(id), clear: () => undefined }));
  opened.close();
  expect(raised).toEqual([]);
  expect(checkCertificates(config, 60_000)).toMatchObject([{ state: "warning", advice: "Set the clock." }]);
});

test("after 400 days, the doctor asks for a renewal only if the gateway cannot make it", async () => {
  const data = mkdtempSync(join(folder, "data-"));
  const config = { ...loadConfig("authority: {}\nhttp: { tls: { cert: auto, key: auto } }", "t.yaml"), data };
  await prepareAuthority(config, nowMs);
  expect(checkCertificates(config, nowMs + 400 * DAY_MS)).toMatchObject([{ state: "ok" }]);
  rmSync(join(data, "authority.key"));
  expect(checkCertificates(config, nowMs + 400 * DAY_MS)).toMatchObject([{ state: "failed" }]);
});
