/** `tardi flash`: an app's source onto a board. */
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import type { NativeBuild } from "../../../boards/toolchain/image/image.ts";
import { askWhatItRuns, verdictOn } from "../../develop/flash/ask-board.ts";
import { type FlashOptions, flashApp } from "../../develop/flash/flash-app.ts";
import { type Computer, type FlashTarget, thisComputer } from "../../develop/usb-boards.ts";
import { note, print, printJson, progress, yellow } from "../../terminal/output.ts";

export async function flashCommand(
  named: string,
  options: FlashOptions & { readonly json?: boolean },
  computer = thisComputer(),
): Promise<NativeBuild & Pick<FlashTarget, "port">> {
  const flashed = await flashApp(named, options, computer, options.json ? undefined : progress);
  const { app, build, port, drive, name, uf2Bytes } = flashed;
  const flash = { base: build.base.flashBytes, app: build.app.flashBytes };
  const json = { board: app.board, drive, file: name, uf2Bytes, flash, warnings: app.warnings };
  await reportFlash(computer, options.board, flashed, options.json ? json : undefined);
  return { ...build, port };
}

/**
 * Asks the board what it runs, and prints the outcome, as a part of `json` if that is given. Throws FLASH_FAILED if it runs something else.
 */
export async function reportFlash(
  computer: Computer,
  board: string,
  { app, port }: { readonly app: Pick<BuiltApp, "manifest" | "warnings"> } & Pick<FlashTarget, "port">,
  json?: object,
): Promise<void> {
  if (!json) noteWarnings(app);
  const asking = json ? undefined : progress("Asking the board what it runs");
  const answer = await askWhatItRuns(computer, board, port).finally(asking?.clear);
  const { isConfirmed, text } = verdictOn(answer, app.manifest);
  if (json) printJson({ ...json, isConfirmed, answer });
  else if (isConfirmed) print(text);
  else note(`${yellow("warning")} ${text}`);
}

export function noteWarnings({ warnings }: Pick<BuiltApp, "warnings">): void {
  for (const warning of warnings) note(`${yellow("warning")} ${warning}`);
}
