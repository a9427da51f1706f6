/** Prepares an update for a board that has said which image it runs. */
import { packedFor } from "../../../protocols/difference/packing.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import type { PreparedUpdate, RunningImage } from "../../../protocols/manifest.ts";
import { prepareUpdate } from "./prepare.ts";

/** Throws as prepareUpdate() does for `file`. An earlier release that has no image for the board is no source. */
export async function preparePacked(
  file: Uint8Array,
  board: string,
  {
    revision,
    running,
  }: { readonly revision?: string | undefined; readonly running?: RunningImage | undefined },
): Promise<PreparedUpdate> {
  const update = await prepareUpdate(file, board, { revision });
  if (running === undefined) return update;
  const known: PreparedUpdate[] = [];
  for (const earlier of running.files)
    try {
      known.push(await prepareUpdate(earlier, board, { revision: running.revision }));
    } catch (error) {
      if (!isTardigradeError(error)) throw error;
    }
  return packedFor(update, running.image, known);
}
