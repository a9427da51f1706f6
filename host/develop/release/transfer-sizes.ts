/** Works out the bytes that a release will send to each type of board. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type Release, readRelease } from "../../../boards/toolchain/release/file.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { takesFirmware } from "../../../boards/toolchain/release/targets.ts";
import { packedFor, partsOf } from "../../../protocols/difference/packing.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import type { ImageCrcs, PreparedUpdate } from "../../../protocols/manifest.ts";

export interface TransferSize {
  /** The compressed image and its manifest, for a board that has the release's base. */
  readonly bytes: number;
  /** The difference from the release that was made last in the same folder. */
  readonly difference?: { readonly from: string; readonly bytes: number };
}

/** `path` is the file of the release. The sizes are those of its first build. */
export async function transferSizes(path: string): Promise<Record<string, TransferSize>> {
  const file = readFileSync(path);
  const release = readRelease(file);
  const { revision } = release.app.manifest;
  const earlier = releaseBefore(path, release);
  const sizes: Record<string, TransferSize> = {};
  for (const board of release.boards) {
    const update = await prepareUpdate(file, board, { revision });
    // The base of a whole firmware has the app linked into it, so no board has it yet.
    const baseCrc = takesFirmware(board) ? 0 : partsOf(update).baseCrc;
    const before = earlier && (await prepareUpdate(earlier.file, board, { revision }).catch(unlessRefusal));
    sizes[board] = {
      bytes: bytesFor(update, { baseCrc, appCrc: 0 }, []),
      ...(before && {
        difference: { from: earlier.version, bytes: bytesFor(update, partsOf(before), [before]) },
      }),
    };
  }
  return sizes;
}

function bytesFor(update: PreparedUpdate, running: ImageCrcs, known: readonly PreparedUpdate[]): number {
  return update.manifest.length + packedFor(update, running, known).packing.bytes;
}

function releaseBefore(
  path: string,
  { name, sequence }: Release,
): { file: Uint8Array; version: string } | undefined {
  const folder = dirname(path);
  const [latest] = readdirSync(folder, { withFileTypes: true })
    .filter((one) => one.isFile() && one.name.startsWith(`${name}-`) && one.name.endsWith(".wasm"))
    .filter((one) => one.name !== basename(path))
    .map((one) => join(folder, one.name))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  if (latest === undefined) return undefined;
  const file = readFileSync(latest);
  try {
    const release = readRelease(file);
    return release.name === name && release.sequence < sequence
      ? { file, version: release.version }
      : undefined;
  } catch (error) {
    return unlessRefusal(error);
  }
}

/** A file that is no release, or has no image for the board, gives no difference. */
function unlessRefusal(error: unknown): undefined {
  if (!isTardigradeError(error)) throw error;
}
