/** Writes a release's image onto a board. */
import type { NativeDefinition } from "../../../boards/definitions/definition.ts";
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { uf2OfParts } from "../../../boards/toolchain/image/uf2.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Progress } from "../../terminal/output.ts";
import { onlyFlasherOf } from "../flash/drive-lock.ts";
import { flashEspParts } from "../flash/flash-image.ts";
import { mustKeepBacklog } from "../flash/keep-backlog.ts";
import { type BoardChoice, type Computer, flashTarget } from "../usb-boards.ts";
import { picoBehind, type ReleaseImage } from "./release-image.ts";

export interface ReleaseTarget extends BoardChoice {
  readonly board: string;
  readonly baud?: number;
  /** Erases all else that the flash holds. */
  readonly erase?: boolean;
}

/** Returns a function that finds the board's port once it runs. */
export async function flashReleaseImage(
  image: ReleaseImage,
  target: ReleaseTarget,
  computer: Computer,
  progress?: Progress,
): Promise<() => Promise<string>> {
  const line = progress?.("Flashing");
  const show = (step: string, share: number): void => line?.update(`${step} ${Math.floor(100 * share)} %`);
  try {
    if (image.kind === "esp") {
      const port = espPortOf(target);
      await flashEspParts(image.parts, { ...target, port, progress: show }, computer);
      return async () => port;
    }
    const pico = picoBehind(target.board) as Required<NativeDefinition>;
    // The boot ROM has no command to erase, but it erases each sector that the file has.
    const whole = Buffer.alloc(target.erase ? pico.flash.bytes : 0, 0xff);
    if (target.erase) for (const { offset, bytes } of image.parts) whole.set(bytes, offset);
    const file = uf2OfParts(pico, target.erase ? [{ offset: 0, bytes: whole }] : image.parts);
    const found = await flashTarget(computer, { ...target, boardId: pico.uf2.boardId, title: pico.title });
    if (image.board !== undefined && !target.erase)
      await mustKeepBacklog(computer, found.running, { board: image.board, takesUpdates: true });
    const drive = await found.drive();
    await using _flasher = await onlyFlasherOf(drive.path);
    await writeUf2(drive, "release.uf2", file, (written) => show("writing", written / file.length));
    return found.port;
  } finally {
    line?.clear();
  }
}

/** The port is never guessed, because the only one may be a Zigbee stick, which is an ESP32 too. */
export function espPortOf({ port }: BoardChoice): string {
  if (port !== undefined) return port;
  throw new TardigradeError(
    "ARGUMENT",
    "Name the board's serial port with --port. `tardi ports` lists the ports.",
  );
}
