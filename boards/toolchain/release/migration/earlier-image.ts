/**
 * A release of 0.7.0 or before has the signed digest of each image, but not the image. A frozen copy of the back end
 * compiles it again, so that the living one is free to change.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import { brotliDecompressSync } from "node:zlib";
import { messageOf, TardigradeError } from "../../../../protocols/error.ts";
import type { UpdateManifest } from "../../../../protocols/manifest.ts";
import { packageRoot } from "../../../package-files.ts";
import type { FrameTable } from "../../debug/frame-table.ts";
import type { CarriedImage, EarlierContent, ReleasedApp } from "../build.ts";
import { packFrames } from "../packed-frames.ts";

/** The path inside the package. scripts/freeze-back-end.ts writes this file. */
export const FROZEN_BACK_END = "boards/toolchain/release/migration/back-end.generated.cjs.br";

interface FrozenBackEnd {
  compile(
    board: string,
    app: ReleasedApp & Pick<UpdateManifest, "capabilities">,
    carried: Uint8Array,
  ): Promise<{ readonly image: Uint8Array; readonly frames: FrameTable }>;
}

let backEnd: FrozenBackEnd | undefined;

/** The caller must check the image against the signed digest. Throws FILE_UNREADABLE or RELEASE_DIFFERS. */
export async function earlierImage(
  app: ReleasedApp,
  { board, capabilities }: UpdateManifest,
  { carried }: EarlierContent,
): Promise<CarriedImage> {
  backEnd ??= loadBackEnd();
  try {
    const { image, frames } = await backEnd.compile(board, { ...app, capabilities }, carried);
    return { image, frames: packFrames(frames) };
  } catch (cause) {
    throw new TardigradeError(
      "RELEASE_DIFFERS",
      `The ${board} image of ${app.manifest.name} ${app.manifest.version} cannot be restored, so make the release again. ${messageOf(cause)}`,
      { cause },
    );
  }
}

function loadBackEnd(): FrozenBackEnd {
  const filename = join(packageRoot(), FROZEN_BACK_END);
  const module = { exports: {} };
  compileFunction(sourceAt(filename), ["module", "require"], { filename })(module, process.getBuiltinModule);
  return module.exports as FrozenBackEnd;
}

function sourceAt(path: string): string {
  try {
    return brotliDecompressSync(readFileSync(path)).toString();
  } catch (cause) {
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${path} is missing or damaged. Install the package again.`,
      { cause },
    );
  }
}
