/** Writes a release's image onto a board. */
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Progress } from "../../terminal/output.ts";
import { type BoardChoice, type Computer, flashTarget } from "../usb-boards.ts";
import { onlyFlasherOf } from "./drive-lock.ts";
import { flashEspParts } from "./flash-image.ts";
import { picoBehind, type ReleaseImage } from "./release-image.ts";

export interface ReleaseTarget extends BoardChoice {
  readonly board: string;
  readonly baud?: number;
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
    const { uf2, title } = picoBehind(target.board) as NonNullable<ReturnType<typeof picoBehind>>;
    const found = await flashTarget(computer, { ...target, boardId: uf2.boardId, title });
    const drive = await found.drive();
    await using _flasher = await onlyFlasherOf(drive.path);
    await writeUf2(drive, "release.uf2", image.bytes, (written) =>
      show("writing", written / image.bytes.length),
    );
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
