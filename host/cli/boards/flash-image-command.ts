/** `tardi flash` of an image that another toolchain has built. */

import { type FlashImageOptions, flashImage } from "../../develop/flash/flash-image.ts";
import { print, printJson, progress } from "../../terminal/output.ts";

export async function flashImageCommand(
  named: string,
  options: FlashImageOptions & { readonly json?: boolean },
): Promise<void> {
  const { file, ...done } = await flashImage(named, options, options.json ? undefined : progress);
  if (options.json) printJson({ board: options.board, file, ...done });
  else
    print(
      `${file} was written to the ${done.chip} at ${done.at}: ${done.bytes} bytes${done.verified ? ", verified" : ""}.`,
    );
}
