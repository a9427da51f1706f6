/** The gateway's side of a release: all that can be refused before a byte goes to a board. */
import { TardigradeError } from "../../../protocols/error.ts";
import { layoutMismatch, type PreparedUpdate } from "../../../protocols/manifest.ts";
import { imageCapabilities } from "../manifest.ts";
import { buildFor, readRelease, type Trust } from "./file.ts";
import { checkImports, checkSize } from "./image-checks.ts";
import { signedImage } from "./signed-image.ts";
import { updatableBoard } from "./targets.ts";

/** Throws as readRelease(), and UPDATE_REVISION, UPDATE_BOARD, UPDATE_SIZE, BUILD_CAPABILITY or RELEASE_DIFFERS. */
export async function prepareUpdate(
  file: Uint8Array,
  board: string,
  { revision, ...trust }: Trust & { readonly revision?: string | undefined } = {},
): Promise<PreparedUpdate> {
  const release = readRelease(file, trust);
  const title = `${release.name} ${release.version}`;
  const definition = updatableBoard(board);
  const { app, parts } = buildFor(release, revision);
  const part = parts.get(board);
  const mismatch = layoutMismatch(release, board);
  if (part === undefined)
    throw new TardigradeError(
      "UPDATE_BOARD",
      `${title} is for ${release.boards.join(", ")}. ${mismatch ? `This board ${mismatch}` : `Release it with --board ${board}`}.`,
    );
  const { manifest, envelope } = part;
  checkSize(definition, manifest);
  checkImports(app);
  if (manifest.capabilities !== imageCapabilities(app.manifest))
    throw new TardigradeError(
      "RELEASE_DIFFERS",
      `${title} lists other capabilities than its author has signed for the board ${board}. Make the release again.`,
    );
  const { image } = await signedImage(app, part);
  // An image that brings its own base runs on any board.
  const { baseMinorMin } = manifest.baseBytes === 0 ? app : {};
  return {
    board,
    sequence: release.sequence,
    manifest: envelope,
    image,
    ...(baseMinorMin && { baseMinorMin }),
  };
}
