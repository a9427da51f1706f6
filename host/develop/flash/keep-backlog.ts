/** Keeps a flash from destroying the readings that wait in a Pico's backlog. Only a board that runs can be asked. */
import { flashFailed } from "../../../boards/flashers/flash-port.ts";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import type { Hello } from "../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../protocols/table.ts";
import type { Computer } from "../usb-boards.ts";
import { askForHello } from "./ask-board.ts";

/** A board that is awake answers at once, and one that hangs or sleeps must not delay each flash for long. */
const ANSWER_MS = 3000;

/** These two decide where the backlog lies. */
export interface FlashLayout {
  /** The name that the board reports, such as "pico-large". */
  readonly board: string;
  readonly takesUpdates: boolean;
}

/** Returns the layout of a board that says it has a backlog, and otherwise undefined. */
export async function askForBacklog(computer: Computer, port: string): Promise<FlashLayout | undefined> {
  // The flash itself says what is wrong with a port.
  const hello = await askForHello(computer, port, ANSWER_MS).catch(ignoring("SERIAL_OPEN"));
  if (hello === undefined || !hasBit(hello, LIMITS.HAS_BACKLOG_BIT)) return undefined;
  return { board: hello.board, takesUpdates: hasBit(hello, LIMITS.TAKES_UPDATES_BIT) };
}

/** Throws FLASH_FAILED if the board at `port` has a backlog that firmware with the layout `next` would not find. */
export async function mustKeepBacklog(
  computer: Computer,
  port: string | undefined,
  next: FlashLayout,
): Promise<void> {
  const present = port === undefined ? undefined : await askForBacklog(computer, port);
  if (present === undefined || (present.board === next.board && present.takesUpdates === next.takesUpdates))
    return;
  const change =
    present.board !== next.board
      ? `changes it from ${present.board} to ${next.board}`
      : `${next.takesUpdates ? "adds" : "removes"} the slots for updates`;
  throw flashFailed(
    `The board has readings that no gateway has stored yet. They would be lost, because this flash ${change}. Connect the board to its gateway until it has delivered them. To give up all of its data, flash it with \`tardi flash --erase\`.`,
  );
}

function hasBit({ capabilities }: Hello, bit: number): boolean {
  return (capabilities & (1 << bit)) !== 0;
}
