/** Keys, the release file, and what a gateway refuses before it sends a byte. */

import { generateKeyPairSync, hash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync, constants, deflateRawSync, gunzipSync } from "node:zlib";
import { decode, encode } from "cbor-x";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ReleasedApp } from "../../../boards/toolchain/release/build.ts";
import { isRelease, readRelease, writeBuilds } from "../../../boards/toolchain/release/file.ts";
import { isSignedBy, readPublicKey, readSigningKey } from "../../../boards/toolchain/release/keys.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { customSection } from "../../../boards/toolchain/wasm/edit.ts";
import { buildCommand } from "../../../host/cli/boards/build-command.ts";
import { keyNewCommand } from "../../../host/cli/release/key-command.ts";
import { releaseCommand } from "../../../host/cli/release/release-command.ts";
import {
  keyBytes,
  keyIdOf,
  RELEASE_BYTES_MAX,
  signManifest,
  type UpdateManifest,
} from "../../../protocols/manifest.ts";
import { APP, flipped, KEY, OTHER_KEY, releaseOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const file = await releaseOf(5);
const { app, parts } = readRelease(file);

/** Well signed, by an author whose tools differ from ours. */
function changed(ofApp: Partial<ReleasedApp>, ofManifest: Partial<UpdateManifest> = {}): Uint8Array {
  const signed = [...parts].map(
    ([board, { content, manifest }]) =>
      [board, { content, envelope: signManifest({ ...manifest, ...ofManifest }, KEY.sign) }] as const,
  );
  return writeBuilds([{ app: { ...app, ...ofApp }, parts: new Map(signed) }], KEY);
}

test("a release is a module, the same each time, and its manifest is COSE_Sign1 to another decoder", async () => {
  expect(WebAssembly.validate(file)).toBe(true);
  expect(Buffer.compare(await releaseOf(5), file)).toBe(0);
  const { manifest, image } = await prepareUpdate(file, "pico", { trusted: [KEY.publicKey] });
  const { tag, value } = decode(Buffer.from(manifest));
  const [header, unprotected, payload, signature] = value;
  expect([tag, decode(header), unprotected]).toEqual([18, { 1: -8 }, {}]);
  expect(
    isSignedBy(KEY.publicKey, { bytes: encode(["Signature1", header, Buffer.alloc(0), payload]), signature }),
  ).toBe(true);
  expect(decode(payload)).toMatchObject({ 2: 5, 11: hash("sha512", image, "buffer"), 13: "pico" });
});

const laterCall = Buffer.from(
  Buffer.from(app.wasm).toString("latin1").replace("update_hold", "update_hole"),
  "latin1",
);

test.each([
  ["empty", "RELEASE_INVALID", new Uint8Array(0), {}],
  ["unsigned", "RELEASE_INVALID", app.wasm, {}],
  ["cut", "RELEASE_INVALID", file.subarray(0, -1), {}],
  ["too large", "RELEASE_INVALID", Buffer.concat([Buffer.alloc(RELEASE_BYTES_MAX), file]), {}],
  ["no module", "RELEASE_INVALID", changed({ wasm: new Uint8Array(9) }), {}],
  ["with endless memory", "RELEASE_INVALID", changed({ arenaBytes: 2 ** 31 }), {}],
  ["changed", "UPDATE_SIGNATURE", flipped(file, 1000), {}],
  ["of a stranger", "UPDATE_SIGNATURE", file, { trusted: [OTHER_KEY.publicKey] }],
  ["for another board", "UPDATE_BOARD", await releaseOf(5, { boards: ["virtual"] }), {}],
  ["of a later ABI", "UPDATE_ABI", changed({}, { abi: 2 }), {}],
  ["with a later call", "UPDATE_ABI", changed({ wasm: laterCall }), {}],
  ["beyond the slot", "UPDATE_SIZE", changed({}, { appBytes: 65_537 }), {}],
  [
    "beyond its own rights",
    "BUILD_CAPABILITY",
    changed({ manifest: { ...app.manifest, capabilities: [] } }),
    {},
  ],
  ["signed for another image", "RELEASE_DIFFERS", changed({}, { digest: new Uint8Array(64) }), {}],
  ["signed with another checksum", "RELEASE_DIFFERS", changed({}, { appCrc: 1 }), {}],
  ["signed with other rights", "RELEASE_DIFFERS", changed({}, { capabilities: 0 }), {}],
] as const)("a release that is %s: %s", async (_what, code, bytes, options) => {
  await expect(prepareUpdate(bytes, "pico", options)).rejects.toMatchObject({ code });
});

test("key new, build --trust and release agree on the key; no key is overwritten", {
  tags: "slow",
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-release-"));
  const quiet = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => {
    quiet.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const [key, trust, out] = [join(folder, "a.key"), join(folder, "a.pub"), join(folder, "a.wasm")];
  keyNewCommand(key, {});
  expect(statSync(key).mode & 0o077).toBe(0);
  expect(() => keyNewCommand(key, {})).toThrow(/exists/);
  expect(() => keyNewCommand(join(key, "b.key"), {})).toThrow(/cannot be written/);
  await buildCommand(APP, { board: "pico", trust, out: folder, json: true });
  const options = { key, out, settle: 10, trial: 300, json: true };
  await releaseCommand(APP, options);
  const world = await UpdateWorld.withPico({ flash: readFileSync(join(folder, "flash.bin")) });
  expect(world.firmware?.keyId).toBe(keyIdOf(readRelease(readFileSync(out)).key));
  await expect(releaseCommand(APP, { ...options, trial: 5 })).rejects.toThrow(/must be longer/);
  await expect(buildCommand(APP, { board: "posix", trust })).rejects.toMatchObject({ code: "UPDATE_BOARD" });
  expect(() => readSigningKey(trust)).toThrow(/not a private/);
  writeFileSync(trust, generateKeyPairSync("x25519").publicKey.export({ type: "spki", format: "pem" }));
  expect(() => readPublicKey(trust)).toThrow(/not an Ed25519/);
});

test("a release is compressed, and is still known as a release", () => {
  const names = new Array(10_000).fill("a function's name");
  const packed = changed({ names });
  expect(packed.length).toBeLessThan(file.length + 10_000);
  expect(readRelease(packed).app).toEqual({ ...app, names });
  expect([packed, app.wasm].map((one) => isRelease(new Uint8Array(one)))).toEqual([true, false]);
});

test.each([
  [
    "builds",
    33,
    (bytes: Uint8Array) => brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } }),
  ],
  ["deflated.release", 5, (bytes: Uint8Array) => deflateRawSync(bytes)],
])("the section %s is not unpacked to %d MiB", (name, mib, compress) => {
  const signature = customSection("tardigrade.signature", Buffer.concat([keyBytes(KEY.publicKey)], 96));
  const section = customSection(`tardigrade.${name}`, compress(new Uint8Array(mib * 2 ** 20)));
  const bomb = Buffer.concat([app.wasm, section, signature]);
  bomb.set(KEY.sign(bomb.subarray(0, -64)), bomb.length - 64);
  const cause = expect.objectContaining({ code: "ERR_BUFFER_TOO_LARGE" });
  expect(() => readRelease(bomb)).toThrow(expect.objectContaining({ code: "RELEASE_INVALID", cause }));
});

test("a base before 0.7.0 gets no new app, but takes a stored release", async () => {
  const released = (name: string) => readFileSync(join(import.meta.dirname, "../released", name));
  const system = new WebAssembly.Module(Uint8Array.from(released("base-0.6.0.wasm")));
  const world = await UpdateWorld.withVirtual({ system });
  expect(await world.update(await prepareUpdate(file, "virtual"))).toBe("refused UPDATE_ABI");
  const stored = await prepareUpdate(gunzipSync(released("release-0.6.0.wasm.gz")), "virtual");
  expect(await world.update(stored)).toBe("confirmed");
  expect(await prepareUpdate(file, "pico")).not.toHaveProperty("baseMinorMin");
});
