/** Prepares an update for the board that will get it. */
import {
  type ImageCrcs,
  type ImageParts,
  openManifest,
  type Packing,
  type PreparedUpdate,
} from "../manifest.ts";
import { packedBytes } from "./chunks.ts";
import { copiesFor } from "./copies.ts";

/**
 * The update becomes a difference if one of `known` has the image that the board runs. Otherwise it is compressed.
 * Either way it leaves out a base that the board has.
 */
export function packedFor(
  update: PreparedUpdate,
  running: ImageCrcs,
  known: readonly PreparedUpdate[],
): PreparedUpdate & { readonly packing: Packing } {
  const { baseBytes, baseCrc } = partsOf(update);
  const start = baseCrc === running.baseCrc ? baseBytes : 0;
  const before = known.find((one) => isSameImage(partsOf(one), running));
  const copies = copiesFor(update.image, before?.image ?? new Uint8Array(0), start);
  const bytes = packedBytes(update.image, copies, start);
  return { ...update, packing: { copies, bytes, ...(before && { from: running }) } };
}

export function isSameImage(one: ImageCrcs, other: Partial<ImageCrcs>): boolean {
  return one.baseCrc === other.baseCrc && one.appCrc === other.appCrc;
}

/** The signature was checked when the update was read from its release. */
export function partsOf({ manifest }: PreparedUpdate): ImageParts {
  return openManifest(manifest, () => true);
}
