/** What the threads of image-threads.ts run. */
import { boardImage } from "../../../boards/toolchain/release/board-image.ts";
import type { ReleasedApp } from "../../../boards/toolchain/release/file.ts";
import { updatableBoard } from "../../../boards/toolchain/release/targets.ts";

/** A release carries nothing for a processor. */
export function image({
  processor,
  app,
}: {
  readonly processor: string;
  readonly app: ReleasedApp;
}): ReturnType<typeof boardImage> {
  return boardImage(updatableBoard(processor), app, new Uint8Array(0));
}
