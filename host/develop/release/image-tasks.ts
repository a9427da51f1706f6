/** What the threads of image-threads.ts run. */

import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { boardImage } from "../../../boards/toolchain/release/board-image.ts";
import { updatableBoard } from "../../../boards/toolchain/release/targets.ts";

export function image({
  processor,
  app,
}: {
  readonly processor: string;
  readonly app: BuiltApp;
}): ReturnType<typeof boardImage> {
  return boardImage(updatableBoard(processor), app);
}
