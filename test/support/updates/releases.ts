/** Keys, releases, and manifests that `tardi release` would not write. */
import { hash } from "node:crypto";
import { type SigningKey, signingKey } from "../../../boards/toolchain/release/keys.ts";
import { makeRelease, type ReleaseOptions } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { packedFor } from "../../../protocols/difference/packing.ts";
import {
  type ImageCrcs,
  openManifest,
  type PreparedUpdate,
  signManifest,
  slotImage,
  type UpdateManifest,
} from "../../../protocols/manifest.ts";
import { builtApp } from "../boards/board-rig.ts";

export const APP = "test/fixtures/apps/updated/app.ts";
export const BROKEN_APP = "test/fixtures/apps/broken-release/app.ts";

/** PKCS #8 (RFC 8410) around a secret of 64 digits. */
function pemOfSecret(secret: string): string {
  const der = Buffer.from(`302e020100300506032b657004220420${secret}`, "hex").toString("base64");
  return `-----BEGIN PRIVATE KEY-----\n${der}\n-----END PRIVATE KEY-----\n`;
}
export function keyOfSecret(secret: string): SigningKey {
  return signingKey(pemOfSecret(secret));
}
export const KEY_PEM = pemOfSecret("01".repeat(32));
export const KEY = signingKey(KEY_PEM);
export const OTHER_KEY = keyOfSecret("02".repeat(32));

/** Version 1.SEQUENCE.0. */
export async function releaseOf(sequence: number, options: Partial<ReleaseOptions> = {}, path = APP) {
  const app = await builtApp(path);
  const manifest = { ...app.manifest, version: `1.${sequence}.0` };
  return makeRelease({ ...app, manifest }, { key: KEY, sequence, settleMs: 600, trialMs: 5000, ...options });
}

export async function updateOf(board: string, sequence: number, options: Partial<ReleaseOptions> = {}) {
  return prepareUpdate(await releaseOf(sequence, { boards: [board], ...options }), board);
}

export const manifestOf = (update: PreparedUpdate): UpdateManifest =>
  openManifest(update.manifest, () => true);

/** Packs an update as a rollout does. One that is packed already, or whose manifest is broken, stays as it is. */
export function packedIfPossible(
  update: PreparedUpdate,
  running: ImageCrcs | undefined,
  known: readonly PreparedUpdate[],
): PreparedUpdate {
  if (running === undefined || update.packing !== undefined || !isReadable(update)) return update;
  return packedFor(update, running, known.toReversed());
}

function isReadable(update: PreparedUpdate): boolean {
  try {
    return manifestOf(update).digest.length > 0;
  } catch {
    return false;
  }
}

export function resigned(
  update: PreparedUpdate,
  changes: Partial<UpdateManifest>,
  key = KEY,
): PreparedUpdate {
  const manifest = { ...manifestOf(update), ...changes };
  return { ...update, sequence: manifest.sequence, manifest: signManifest(manifest, key.sign) };
}

export function partsOf(update: PreparedUpdate): { base: Uint8Array; app: Uint8Array } {
  const { baseBytes } = manifestOf(update);
  return { base: update.image.slice(0, baseBytes), app: update.image.slice(baseBytes) };
}

export function withParts(
  update: PreparedUpdate,
  parts: Partial<ReturnType<typeof partsOf>>,
): PreparedUpdate {
  const { image, ...sizes } = slotImage({ ...partsOf(update), ...parts });
  return resigned({ ...update, image }, { ...sizes, digest: hash("sha512", image, "buffer") });
}

export function flipped(bytes: Uint8Array, at: number): Uint8Array {
  return bytes.with(at, (bytes.at(at) as number) ^ (1 << (at & 7)));
}
