/** Signs a release again with another key. Tests need that, because they have no access to the author's private key. */
import { keyBytes, signManifest } from "../../../protocols/manifest.ts";
import type { UnsignedBuild } from "./build.ts";
import { type Release, writeBuilds } from "./file.ts";
import type { SigningKey } from "./keys.ts";

/** The images and the terms of the trial stay as they are. */
export function resignRelease(release: Release, key: SigningKey, sequence: number): Uint8Array<ArrayBuffer> {
  const nextKey = keyBytes(key.publicKey);
  const builds = release.builds.map(({ app, parts, analysis }): UnsignedBuild => {
    const signed = [...parts].map(([board, { manifest, content }]) => {
      const envelope = signManifest({ ...manifest, sequence, nextKey }, key.sign);
      return [board, { content, envelope }] as const;
    });
    return { app, analysis, parts: new Map(signed) };
  });
  return writeBuilds(builds, key);
}
