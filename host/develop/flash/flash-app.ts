/** Builds an app, and copies it with the resident firmware to a board's boot loader drive. */
import {
  type BoardDefinition,
  boardNamed,
  type NativeDefinition,
} from "../../../boards/definitions/definition.ts";
import { inLayout, reportedName } from "../../../boards/definitions/layouts.ts";
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import { enrolling } from "../../../boards/toolchain/image/enrolling.ts";
import type { NativeBuild } from "../../../boards/toolchain/image/image.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { nativeBuild } from "../../simulation/tools/firmware/image-folder.ts";
import type { Progress } from "../../terminal/output.ts";
import { appPath } from "../app-path.ts";
import { trustedKey } from "../build-image.ts";
import { type BoardChoice, type Computer, type FlashTarget, flashTarget } from "../usb-boards.ts";
import { onlyFlasherOf } from "./drive-lock.ts";
import { mustKeepBacklog } from "./keep-backlog.ts";

export interface FlashOptions extends BoardChoice {
  readonly board: string;
  readonly trust?: string;
  /** With a one-time code, or without. */
  readonly enrol?: string | true;
  /** Erases all else that the flash holds. */
  readonly erase?: boolean;
}

export interface FlashedApp extends Pick<FlashTarget, "port"> {
  readonly app: BuiltApp;
  readonly build: NativeBuild;
  readonly drive: string;
  /** The name of the file on the drive. */
  readonly name: string;
  readonly uf2Bytes: number;
}

export async function flashApp(
  named: string,
  options: FlashOptions,
  computer: Computer,
  progress?: Progress,
): Promise<FlashedApp> {
  const path = appPath(named);
  const definition = flashable(boardNamed(options.board));
  const key = await trustedKey(options);
  // Before the build: a missing board is what fails most often.
  const target = await flashTarget(computer, {
    ...options,
    boardId: definition.uf2.boardId,
    title: definition.title,
  });
  const building = progress?.(`Building ${path} for ${definition.title}`);
  const app = await buildApp({ path, board: options.board });
  const build = await nativeBuild(definition, app, key);
  if (build === undefined)
    throw new TardigradeError("INTERNAL", `The build for ${definition.name} produced no images.`);
  const { flashOf, uf2Of, uf2OfParts } = await import("../../../boards/toolchain/image/uf2.ts");
  const parts = options.enrol ? enrolling(definition, build, options.enrol) : build;
  // The boot ROM has no command to erase, but it erases each sector that the file has.
  const uf2 = options.erase
    ? uf2OfParts(definition, [{ offset: 0, bytes: flashOf(definition, parts) }])
    : uf2Of(definition, parts);
  building?.done(`base ${build.base.flashBytes}, app ${build.app.flashBytes} bytes of flash`);
  const layout = {
    board: reportedName(inLayout(definition, app.manifest.layout)),
    takesUpdates: key !== undefined,
  };
  if (!options.erase) await mustKeepBacklog(computer, target.running, layout);
  const drive = await target.drive();
  await using _flasher = await onlyFlasherOf(drive.path);
  const copying = progress?.(`Copying to ${drive.path}`);
  const name = `${app.manifest.name}-${definition.name}.uf2`;
  await writeUf2(drive, name, uf2, (written) => copying?.update(`${written} of ${uf2.length} bytes`));
  copying?.done(`${uf2.length} bytes`);
  return { app, build, port: target.port, drive: drive.path, name, uf2Bytes: uf2.length };
}

function flashable(definition: BoardDefinition): NativeDefinition & Required<Pick<NativeDefinition, "uf2">> {
  if (definition.kind === "native" && definition.uf2 !== undefined)
    return { ...definition, uf2: definition.uf2 };
  if (definition.kind === "native" && definition.takesHex)
    throw new TardigradeError(
      "BUILD_BOARD",
      `This command cannot flash a ${definition.name}. Run \`tardi build --board ${definition.name} --out FOLDER\`, and copy the .hex file to the board's drive.`,
    );
  const what = {
    virtual:
      "it runs in Node.js; start one with `tardi build APP --out FOLDER` and " +
      "`tardi boards run --image FOLDER`",
    hosted: "it runs as a program on this machine",
    native: "QEMU runs the flash.bin of `tardi build APP --out FOLDER` (docs/internals/porting.md)",
  }[definition.kind];
  throw new TardigradeError(
    "BUILD_BOARD",
    `A ${definition.name} board cannot be flashed: ${what}. To flash real hardware, use --board pico or pico2.`,
  );
}
