/** Opens the link to a real Pico around flashing it, over its USB port or a serial adapter. */

import type { NativeBuild } from "../../../boards/toolchain/image/image.ts";
import type { AttachedBoard } from "../local-board.ts";
import { type BoardChoice, type Computer, type FlashTarget, openLink, usbBoard } from "../usb-boards.ts";

/** `flash` gets the port that identifies the board, if that is the board's own USB port. */
export async function flashAndAttach(
  computer: Computer,
  port: string | undefined,
  flash: (choice: BoardChoice) => Promise<NativeBuild & Pick<FlashTarget, "port">>,
): Promise<AttachedBoard> {
  if (port === undefined || (await usbBoard(computer, port)) !== undefined) {
    const written = await flash(port === undefined ? {} : { port });
    const name = await written.port();
    return { title: `the Pico at ${name}`, stream: await openLink(computer, name), image: written.app };
  }
  // An adapter is opened first, since a wrong port would cost another press of BOOTSEL.
  const stream = await openLink(computer, port);
  try {
    return { title: `the Pico at ${port}`, stream, image: (await flash({})).app };
  } catch (error) {
    stream.close();
    throw error;
  }
}
