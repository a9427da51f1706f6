/** `tardi flash`: an app's source onto a board. */
import { hash } from "node:crypto";
import { existsSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type BoardDefinition,
  boardNamed,
  type NativeDefinition,
} from "../../../boards/definitions/definition.ts";
import { enrolling } from "../../../boards/flashers/enrolling.ts";
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { packageRoot } from "../../../boards/toolchain/compile.ts";
import type { NativeBuild } from "../../../boards/toolchain/native/image.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { nativeBuild } from "../../develop/image-folder.ts";
import { type BoardChoice, type FlashTarget, flashTarget, thisComputer } from "../../develop/usb-boards.ts";
import { codeOf } from "../../gateway/ports.ts";
import { takeLock } from "../../io/machine/lock-file.ts";
import { note, print, printJson, progress, yellow } from "../../terminal/output.ts";
import { trustedKey } from "./build-command.ts";

export interface FlashOptions extends BoardChoice {
  readonly board: string;
  readonly trust?: string;
  /** With a one-time code, or without. */
  readonly enrol?: string | true;
  readonly json?: boolean;
}

/** An app that comes with the package goes by its name: blink, check. */
export function appPath(app: string): string {
  if (!/^[a-z0-9-]+$/.test(app) || existsSync(app)) return app;
  const own = join(packageRoot(), "firmware/apps", app, "app.ts");
  return existsSync(own) ? own : app;
}

export async function flashCommand(
  named: string,
  options: FlashOptions,
  computer = thisComputer(),
): Promise<NativeBuild & Pick<FlashTarget, "port">> {
  const path = appPath(named);
  const definition = flashable(boardNamed(options.board));
  const key = await trustedKey(options);
  // Before the build: a missing board is what fails most often.
  const target = await flashTarget(computer, {
    ...options,
    boardId: definition.uf2.boardId,
    title: definition.title,
  });
  const building = options.json ? undefined : progress(`Building ${path} for ${definition.title}`);
  const app = await buildApp({ path, board: options.board });
  const build = await nativeBuild(definition, app, key);
  if (build === undefined)
    throw new TardigradeError("INTERNAL", `The build for ${definition.name} produced no images.`);
  const { uf2Of } = await import("../../../boards/toolchain/native/uf2.ts");
  const uf2 = uf2Of(definition, options.enrol ? enrolling(definition, build, options.enrol) : build);
  building?.done(`base ${build.base.flashBytes}, app ${build.app.flashBytes} bytes of flash`);
  const drive = await target.drive();
  await using _flasher = await onlyFlasherOf(drive.path);
  const copying = options.json ? undefined : progress(`Copying to ${drive.path}`);
  const name = `${app.manifest.name}-${definition.name}.uf2`;
  await writeUf2(drive, name, uf2, (written) => copying?.update(`${written} of ${uf2.length} bytes`));
  copying?.done(`${uf2.length} bytes`);
  const flash = { base: build.base.flashBytes, app: build.app.flashBytes };
  if (options.json) {
    printJson({
      board: definition.name,
      drive: drive.path,
      file: name,
      uf2Bytes: uf2.length,
      flash,
      warnings: app.warnings,
    });
    return { ...build, port: target.port };
  }
  for (const warning of app.warnings) note(`${yellow("warning")} ${warning}`);
  print(
    `${app.manifest.name} ${app.manifest.version} is flashed and starts automatically. The board ` +
      "communicates over its USB port, or over UART0 at 115200 baud; `tardi ports` lists the connected " +
      "boards.",
  );
  return { ...build, port: target.port };
}

/**
 * Blocks of two images would be mixed in the flash. A drive is on one machine, so its kernel keeps the lock.
 */
export async function onlyFlasherOf(drive: string): Promise<AsyncDisposable> {
  const name = `tardigrade-flash-${hash("sha256", realpathSync(drive)).slice(0, 16)}`;
  const lock = await takeLock(join(tmpdir(), name)).catch((cause: unknown) => {
    if (codeOf(cause) !== "LOG_LOCKED") throw cause;
    throw new TardigradeError(
      "LOG_LOCKED",
      `Another tardi flash is writing to ${drive}; wait until it has finished.`,
    );
  });
  return { [Symbol.asyncDispose]: lock.release };
}

function flashable(definition: BoardDefinition): NativeDefinition & Required<Pick<NativeDefinition, "uf2">> {
  if (definition.kind === "native" && definition.uf2 !== undefined)
    return { ...definition, uf2: definition.uf2 };
  const what = {
    virtual:
      "it runs in Node.js; start one with `tardi build --out FOLDER` and `tardi boards run --image FOLDER`",
    hosted: "it runs as a program on this machine",
    native: "QEMU runs the flash.bin of `tardi build --out FOLDER` (docs/internals/porting.md)",
  }[definition.kind];
  throw new TardigradeError(
    "BUILD_BOARD",
    `A ${definition.name} board cannot be flashed: ${what}. To flash real hardware, use --board pico.`,
  );
}
