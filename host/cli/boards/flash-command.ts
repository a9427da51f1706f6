/** `tardi flash`: an app's source onto a board. */
import type { NativeBuild } from "../../../boards/toolchain/image/image.ts";
import { type FlashOptions, flashApp } from "../../develop/flash/flash-app.ts";
import { type FlashTarget, thisComputer } from "../../develop/usb-boards.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, progress, yellow } from "../../terminal/output.ts";

export async function flashCommand(
  named: string,
  options: FlashOptions & { readonly json?: boolean },
  computer = thisComputer(),
): Promise<NativeBuild & Pick<FlashTarget, "port">> {
  const { app, build, port, drive, name, uf2Bytes } = await flashApp(
    named,
    options,
    computer,
    options.json ? undefined : progress,
  );
  const flash = { base: build.base.flashBytes, app: build.app.flashBytes };
  if (options.json) {
    printJson({
      board: app.board,
      drive,
      file: name,
      uf2Bytes,
      flash,
      warnings: app.warnings,
    });
    return { ...build, port };
  }
  for (const warning of app.warnings) note(`${yellow("warning")} ${warning}`);
  print(
    `${app.manifest.name} ${app.manifest.version} is flashed and starts automatically. The board ` +
      "communicates over its USB port, or over UART0 at 115200 baud; " +
      `\`${nextStep`tardi ports`}\` lists the connected boards.`,
  );
  return { ...build, port };
}
