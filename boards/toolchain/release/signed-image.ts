/** Takes a board's image out of a release, and checks that it is the one that was signed. */
import { hash } from "node:crypto";
import { TardigradeError } from "../../../protocols/error.ts";
import { slotImage } from "../../../protocols/manifest.ts";
import { placesIn, type TrapPlaces } from "../debug/frame-table.ts";
import type { CarriedImage, ReleasedApp, SignedParts } from "./build.ts";
import { earlierImage } from "./migration/earlier-image.ts";
import { unpackFrames } from "./packed-frames.ts";

const SIZES_AND_CHECKSUMS = ["baseBytes", "baseCrc", "appBytes", "appCrc"] as const;

/** Throws RELEASE_DIFFERS. */
export async function signedImage(
  app: ReleasedApp,
  { manifest, content }: SignedParts,
): Promise<CarriedImage> {
  const { image, frames } = "image" in content ? content : await earlierImage(app, manifest, content);
  const found = slotImage({
    base: image.subarray(0, manifest.baseBytes),
    app: image.subarray(manifest.baseBytes),
  });
  const isSigned =
    hash("sha512", image, "buffer").equals(manifest.digest) &&
    SIZES_AND_CHECKSUMS.every((name) => found[name] === manifest[name]);
  if (isSigned) return { image, frames };
  throw new TardigradeError(
    "RELEASE_DIFFERS",
    `The ${manifest.board} image of ${app.manifest.name} ${app.manifest.version} is not the one that its author has signed. Make the release again.`,
  );
}

/** Returns what names the places of that image's crashes. Throws RELEASE_DIFFERS. */
export async function signedPlaces(app: ReleasedApp, parts: SignedParts): Promise<TrapPlaces> {
  return placesIn(unpackFrames((await signedImage(app, parts)).frames), app);
}
