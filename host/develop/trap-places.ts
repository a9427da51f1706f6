/** Rebuilds the app that a device runs, so that the address of a trap can be turned into a source line. */

import { boardReportedAs } from "../../boards/definitions/layouts.ts";
import { buildApp } from "../../boards/toolchain/build.ts";
import type { TrapPlaces } from "../../boards/toolchain/debug/frame-table.ts";
import { virtualTrapPlaces } from "../../boards/toolchain/debug/trap-text.ts";
import { compileApp } from "../../boards/toolchain/image/image.ts";
import { revisionPath } from "../../boards/toolchain/revisions.ts";
import { baseKindOf } from "../../boards/toolchain/slot/module.ts";
import { TardigradeError } from "../../protocols/error.ts";
import type { DeviceSummary } from "../model/service/devices.ts";

export async function trapPlacesOf(path: string, device: DeviceSummary): Promise<TrapPlaces> {
  const board = boardReportedAs(device.board);
  if (board.kind === "hosted")
    throw new TardigradeError(
      "ARGUMENT",
      `${device.id} is a ${board.name} board, whose errors do not include a code address. Use \`tardi run ` +
        `${path}\` to see the source line.`,
    );
  const app = await buildApp({ path: revisionPath(path, device.revision), board: board.name });
  const [runs, given] = [`${device.app} ${device.version}`, `${app.manifest.name} ${app.manifest.version}`];
  if (runs !== given)
    throw new TardigradeError(
      "ARGUMENT",
      `${device.id} runs ${runs}, but ${path} is ${given}. Give --app the source that the device runs.`,
    );
  if (board.kind === "virtual") return virtualTrapPlaces(app);
  return compileApp(board, app, device.firmware ? "updatable" : baseKindOf(app.wasm));
}
