/**
 * `tardi dev`: each save starts the app on a new board. The compiler stays loaded, and for a virtual board it
 * does not optimize. While the source has an error, the board before runs on.
 */
import { dirname, resolve } from "node:path";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { debugForm } from "../../../boards/toolchain/debug-form.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { openDebugger } from "../../develop/debugger.ts";
import { type AttachedBoard, localBoard } from "../../develop/local-board.ts";
import { SourceWatch } from "../../develop/source-watch.ts";
import { systemClock } from "../../io/clock.ts";
import { green, note, printError, yellow } from "../../terminal/output.ts";
import { appPath } from "../boards/flash-command.ts";
import { BoardConsole } from "./board-console.ts";
import { Ending } from "./ending.ts";
import type { RunOptions } from "./run-command.ts";
import { eachTypedLine } from "./typed-lines.ts";

const BESIDE = ["app.json", "wiring.yaml", "wiring.yml"];

export interface DevOptions extends RunOptions {
  readonly inspect?: boolean;
  readonly inspectPort?: number;
}

export async function devCommand(named: string, options: DevOptions): Promise<void> {
  if (options.inspect && (options.board === "pico" || options.emulated))
    throw new TardigradeError(
      "ARGUMENT",
      "--inspect works on a virtual board only; leave out --board and --emulated.",
    );
  if (options.board === "pico" && !options.emulated)
    throw new TardigradeError(
      "ARGUMENT",
      "A real Pico needs its BOOTSEL button pressed for every change: use `tardi run`, or add --emulated.",
    );
  const path = appPath(named);
  using _debugger = options.inspect ? await openDebugger(options.inspectPort) : undefined;
  const clock = systemClock();
  const ending = new Ending();
  const watch = new SourceWatch();
  let monitor: BoardConsole | undefined;
  try {
    for (let isFirst = true; !ending.isOver; isFirst = false) {
      const beganMs = clock.monotonicMs();
      const board = await built(path, watch, options).catch((error: unknown) => {
        if (!isTardigradeError(error) || (isFirst && error.code === "FILE_UNREADABLE")) throw error;
        printError(error, false);
      });
      if (board !== undefined) {
        const tell = () =>
          note(
            `${green("✓")} Running on ${board.title} after ${Math.round(clock.monotonicMs() - beganMs)} ms.`,
          );
        monitor?.close();
        monitor = new BoardConsole(board);
        monitor.run(tell).catch((error: unknown) => printError(error, false));
      }
      if (isFirst) {
        note(`Watching ${path}. Type a command as NAME KEY=VALUE, or press Ctrl-C to stop.`);
        ending.after(options.for);
        void eachTypedLine(ending, (line) => monitor?.command(line));
      }
      await Promise.race([watch.changed, ending.over]);
    }
  } finally {
    ending.end();
    watch.clear();
    monitor?.close();
  }
}

/** Each file is watched before it is read, so that a save during the build is not missed. */
async function built(
  path: string,
  watch: SourceWatch,
  { emulated, inspect = false }: DevOptions,
): Promise<AttachedBoard> {
  watch.clear();
  watch.add(resolve(path));
  for (const name of BESIDE) watch.add(resolve(dirname(path), name));
  const app = await buildApp({
    path,
    board: emulated ? "pico" : "virtual",
    isDraft: !emulated,
    isDebug: inspect,
    beforeRead: watch.add,
  });
  for (const warning of app.warnings) note(`${yellow("warning")} ${warning}`);
  return localBoard(inspect ? { ...app, watched: debugForm(app) } : app, path);
}
