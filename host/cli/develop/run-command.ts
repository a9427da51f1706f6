/** `tardi run`: from an app's source to its log. */
import type { PicoName } from "../../../boards/definitions/definition.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { appPath } from "../../develop/app-path.ts";
import { trustedKey } from "../../develop/build-image.ts";
import { flashAndAttach } from "../../develop/flash/flash-and-attach.ts";
import { flashApp } from "../../develop/flash/flash-app.ts";
import { type AttachedBoard, localBoard } from "../../develop/local-board.ts";
import { type Computer, thisComputer } from "../../develop/usb-boards.ts";
import { Ending } from "../../terminal/ending.ts";
import { note, progress } from "../../terminal/output.ts";
import { noteWarnings } from "../boards/flash-command.ts";
import { BoardConsole } from "./board-console.ts";
import { eachTypedLine } from "./typed-lines.ts";

export interface RunOptions {
  readonly board: "virtual" | PicoName;
  readonly emulated?: boolean;
  readonly drive?: string;
  readonly trust?: string;
  readonly port?: string;
  /** Seconds. */
  readonly for?: number;
}

/** --emulated without --board means a Pico. */
export function chosenBoard({ board, emulated }: RunOptions): RunOptions["board"] {
  return emulated && board === "virtual" ? "pico" : board;
}

/** Resolves with the exit code: 1 when the app has trapped. */
export async function runCommand(
  named: string,
  options: RunOptions,
  computer = thisComputer(),
): Promise<number> {
  const isReal = options.board !== "virtual" && !options.emulated;
  const board = await (isReal ? flashed : simulated)(appPath(named), options, computer);
  const ending = new Ending();
  const shown = new BoardConsole(board);
  const { monitor } = shown;
  const running = monitor.run(() => {
    note(`Running on ${board.title}. Type a command as NAME KEY=VALUE, or press Ctrl-C to stop.`);
    ending.after(options.for);
    void eachTypedLine(ending, (line) => shown.command(line));
  });
  try {
    await Promise.race([running, ending.over]);
  } finally {
    const heapUse = board.heapUse?.();
    if (heapUse !== undefined) note(heapUse);
    ending.end();
    monitor.close();
  }
  return monitor.hasTrapped ? 1 : 0;
}

async function simulated(path: string, options: RunOptions): Promise<AttachedBoard> {
  if ((options.drive ?? options.port) !== undefined)
    throw new TardigradeError(
      "ARGUMENT",
      "--drive and --port are for a real board: --board pico or pico2, without --emulated.",
    );
  const key = await trustedKey(options);
  const building = progress(`Building ${path}`);
  const app = await buildApp({ path, board: chosenBoard(options) }).finally(building.clear);
  noteWarnings(app);
  return localBoard(app, path, key);
}

/** The board is not asked what it runs, because its log follows. */
function flashed(path: string, { port, ...options }: RunOptions, computer: Computer): Promise<AttachedBoard> {
  return flashAndAttach(computer, port, async (choice) => {
    const written = await flashApp(path, { ...options, ...choice }, computer, progress);
    noteWarnings(written.app);
    return { ...written.build, port: written.port };
  });
}
